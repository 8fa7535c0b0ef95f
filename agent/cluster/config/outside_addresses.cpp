// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/outside_addresses.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QHostAddress>

namespace qd::node {
namespace {

constexpr qsizetype kMaxHostNameChars = 253;
/// The file's first line. Each further line is an address.
const QString kOutsideFileHeader = QStringLiteral("version 1");

QString outsideAddressFile(const NodePaths &paths)
{
    return paths.state + "/outside_addresses";
}

Result<QString> canonicalOutsideAddress(const QString &host)
{
    if (const QHostAddress ip(host); ip.isGlobal() && ip.scopeId().isEmpty())
        return ip.toString();
    const QString name = host.toLower();
    if (name.size() <= kMaxHostNameChars && name != u"localhost" &&
        matchesWhole(name, R"((\w[\w-]*\.)*\d*[a-z_][\w-]*)"))
        return name;
    return invalid(QStringLiteral("Invalid outside address \"%1\"; expected a host name or IP "
                                  "address that other machines can use, without a port")
                       .arg(host));
}

} // namespace

Result<QStringList> checkOutsideAddresses(const QStringList &hosts)
{
    if (hosts.size() > kMaxOutsideAddresses)
        return invalid(
            QStringLiteral("A node has at most %1 outside addresses").arg(kMaxOutsideAddresses));
    QStringList checked;
    for (const QString &host : hosts) {
        QD_TRY_ASSIGN(canonical, canonicalOutsideAddress(host.trimmed()));
        checked.append(*canonical);
    }
    checked.removeDuplicates();
    return checked;
}

Result<QStringList> loadOutsideAddresses(const NodePaths &paths)
{
    const QString path = outsideAddressFile(paths);
    if (!QFileInfo::exists(path))
        return QStringList();
    QD_TRY_ASSIGN(text, readTextFile(path, kMaxConfigFileBytes));
    const QStringList lines = QString::fromUtf8(*text).split(u'\n', Qt::SkipEmptyParts);
    if (lines.value(0) != kOutsideFileHeader)
        return fail(code::corrupt, path + " does not contain outside addresses of version 1");
    return checkOutsideAddresses(lines.mid(1)).map_error([&path](const Error &error) {
        return error.during(path);
    });
}

Result<void> saveOutsideAddresses(const NodePaths &paths, const QStringList &hosts)
{
    const QStringList lines = QStringList{kOutsideFileHeader} + hosts;
    return replaceFile(outsideAddressFile(paths), lines.join(u'\n').toUtf8() + '\n');
}

Result<void> saveGivenOutsideAddresses(const Config &config)
{
    if (config.outsideAddresses.isEmpty())
        return {};
    return saveOutsideAddresses(config.paths, config.outsideAddresses);
}

bool listensOnAllAddresses(const Config &config, const QString &address)
{
    if (QHostAddress(address).isLoopback()) // several nodes share the machine and the ports
        return false;
    return config.isOnMesh ||
           config.outsideAddresses.count(address) != config.outsideAddresses.size();
}

} // namespace qd::node
