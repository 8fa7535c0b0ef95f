// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/device_files.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"

#include <QDirIterator>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace qd::kube::kubelet {
namespace {

constexpr qsizetype kMaxCdiSpecBytes = 1 << 20;
constexpr qsizetype kMaxCdiSpecs = 256;

/// A file that cannot be read matters only if a device is missing.
Result<void> expandFromCdiDirectories(DeviceEdits &edits)
{
    QList<CdiSpec> specs;
    QString unreadable;
    int priority = 0;
    for (const char *directory : {"/etc/cdi", "/var/run/cdi"}) {
        const auto files = QDir(directory).entryInfoList({"*.json", "*.yaml"}, QDir::Files);
        if (files.size() > kMaxCdiSpecs)
            return fail(
                code::limit,
                QStringLiteral("%1 has more than %2 specs").arg(directory).arg(kMaxCdiSpecs));
        for (const QFileInfo &file : files) {
            const auto documents =
                readFileBytes(file.filePath(), kMaxCdiSpecBytes).and_then(parseYamlDocuments);
            if (documents)
                specs.append({file.filePath(), priority, documents->value(0)});
            else
                unreadable = "; skipped " + file.filePath() + ": " + documents.error().text();
        }
        ++priority;
    }
    const auto expanded = expandCdiDevices(edits, specs);
    if (!expanded && expanded.error().code == code::notFound)
        return fail(code::notFound, expanded.error().text() + unreadable);
    return expanded;
}

Result<nativeruntime::DeviceNode> resolveDeviceNode(const DeviceRequest &request)
{
    nativeruntime::DeviceNode node = request.node;
    struct stat about {};
    about.st_mode = DEFFILEMODE;
    if (node.type.isEmpty() || node.majorNumber == 0) {
        if (stat(QFile::encodeName(request.hostPath).constData(), &about) != 0)
            return systemError(u"Cannot find the device", request.hostPath);
        if (!S_ISCHR(about.st_mode) && !S_ISBLK(about.st_mode))
            return invalid(request.hostPath + " is not a device");
        node.type = QLatin1String(S_ISCHR(about.st_mode) ? "c" : "b");
        node.majorNumber = major(about.st_rdev);
        node.minorNumber = minor(about.st_rdev);
    }
    node.mode = (node.mode < 0 ? about.st_mode : node.mode) & ACCESSPERMS;
    if (request.keepsOwner) {
        node.uid = about.st_uid;
        node.gid = about.st_gid;
    }
    return node;
}

Result<QList<nativeruntime::DeviceNode>> resolveDeviceNodes(const DeviceRequest &request)
{
    if (!QFileInfo(request.hostPath).isDir())
        return resolveDeviceNode(request).map([](const auto &node) { return QList{node}; });
    QList<nativeruntime::DeviceNode> nodes;
    QDirIterator files(
        request.hostPath, QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot | QDir::NoSymLinks,
        QDirIterator::Subdirectories);
    for (qsizetype seen = 0; files.hasNext(); ++seen) {
        if (seen == kMaxDeviceEdits)
            return fail(code::limit, request.hostPath + " has too many files");
        DeviceRequest inner = request;
        inner.hostPath = files.next();
        inner.node.path += u'/' + QDir(request.hostPath).relativeFilePath(inner.hostPath);
        if (const auto node = resolveDeviceNode(inner)) // other files are left out
            nodes.append(*node);
    }
    QD_TRY(require(!nodes.isEmpty(), request.hostPath + " contains no device"));
    return nodes;
}

} // namespace

Result<nativeruntime::Launch> applyDeviceEdits(nativeruntime::Launch launch, DeviceEdits edits)
{
    if (!edits.cdiDevices.isEmpty())
        QD_TRY(expandFromCdiDirectories(edits));
    launch.hardware = {{}, edits.mounts, edits.hooks};
    for (const DeviceRequest &request : std::as_const(edits.devices)) {
        QD_TRY_ASSIGN(nodes, resolveDeviceNodes(request));
        launch.hardware.nodes += *nodes;
        QD_TRY(require(launch.hardware.nodes.size() <= kMaxDeviceEdits, "too many device files"));
    }
    launch.process.groups += edits.groups;
    launch.process.environment = nativeruntime::mergeEnvironment(
        launch.process.environment, edits.defaults + edits.overrides);
    return launch;
}

} // namespace qd::kube::kubelet
