// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/platform.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/files.h"
#include "shared/os/files.h"

namespace qd::images {
namespace {

/// By the names in images. No other architecture is reported, because image builders differ in
/// what they write there.
const QMap<QString, QString> kQemuNames{
    {"amd64", "x86_64"},    {"386", "i386"},        {"arm64", "aarch64"}, {"arm", "arm"},
    {"ppc64le", "ppc64le"}, {"riscv64", "riscv64"}, {"s390x", "s390x"}};

} // namespace

Result<void>
checkArchitecture(const QString &name, const QString &architecture, const QString &handlers)
{
    const QString own = nodeArchitecture();
    const bool isNative = architecture == own || (own == u"amd64" && architecture == u"386") ||
                          (own == u"arm64" && architecture == u"arm");
    if (isNative || !kQemuNames.contains(architecture))
        return {};
    const auto isEnabled = [&handlers](const QString &handler) {
        return readOrEmpty(handlers + u'/' + handler).startsWith("enabled");
    };
    if (isEnabled("qemu-" + kQemuNames[architecture]) ||
        (architecture == u"amd64" && isEnabled("rosetta")))
        return {};
    return fail(
        code::unsupported,
        QStringLiteral("The image %1 is for linux/%2, but this node is linux/%3; run it on a node "
                       "of that architecture, or use a multi-platform image from a registry")
            .arg(name, architecture, own));
}

Result<void> checkLayoutArchitecture(const QString &layout, const ImportedImage &image)
{
    QD_TRY_ASSIGN(text, readRange(blobPath(layout, image.digest), 0, kMaxDocumentBytes));
    QD_TRY_ASSIGN(configuration, parseConfiguration(*text));
    return checkArchitecture(image.name, configuration->architecture);
}

} // namespace qd::images
