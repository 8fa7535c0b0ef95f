// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/network_settings.h"

#include "agent/localcluster/ports.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include "shared/base/invalid.h"
#include <QFile>
#include <QJsonDocument>
#include <QJsonObject>
#include <algorithm>

namespace qd::host {

namespace {

constexpr int kSettingsVersion = 1;
constexpr qsizetype kMaxHostPorts = 64;
constexpr int kFirstNodeOctet = 11;

QString settingsPath(const QString &clusterDirectory)
{
    return clusterDirectory + QStringLiteral("/network.json");
}

QString hostPortsText(const QList<quint16> &ports)
{
    QStringList words;
    for (const quint16 port : ports)
        words.append(QString::number(port));
    return words.isEmpty() ? QStringLiteral("none") : words.join(u',');
}

} // namespace

Result<NetworkSettings> NetworkSettings::load(const QString &clusterDirectory)
{
    const QString path = settingsPath(clusterDirectory);
    if (!QFile::exists(path))
        return {};
    const auto text = readTextFile(path, kMaxConfigFileBytes);
    if (!text)
        return fail(uncapitalized(text.error()));
    const QJsonObject json = QJsonDocument::fromJson(*text).object();
    const QString mode = json[u"network"].toString();
    const auto ports = parseHostPorts(json[u"hostPorts"].toString());
    if (json[u"version"].toInt() != kSettingsVersion || (mode != u"own" && mode != u"shared") ||
        !ports)
        return fail(
            code::corrupt, QStringLiteral("%1 is damaged or was written by a newer version; delete "
                                          "it to return to the default network settings")
                               .arg(path));
    return NetworkSettings{mode == u"own", json[u"tools"].toString(), *ports};
}

Result<void> NetworkSettings::save(const QString &clusterDirectory) const
{
    const QJsonObject json{
        {QStringLiteral("version"), kSettingsVersion},
        {QStringLiteral("network"), isOwn ? "own" : "shared"},
        {QStringLiteral("tools"), tools},
        {QStringLiteral("hostPorts"), hostPortsText(hostPorts)}};
    return replaceFile(settingsPath(clusterDirectory), QJsonDocument(json).toJson())
        .map_error(uncapitalized);
}

Result<QList<quint16>> parseHostPorts(const QString &text)
{
    QList<quint16> ports;
    if (text == u"none")
        return ports;
    if (text.count(u',') >= kMaxHostPorts)
        return fail(
            code::limit, QStringLiteral("--host-ports: more than %1 ports").arg(kMaxHostPorts));
    for (const QString &word : text.split(u',')) {
        const quint16 port = word.toUShort();
        if (port == 0)
            return invalid(
                QStringLiteral("--host-ports: invalid port \"%1\"; expected 1 to 65535").arg(word));
        if (std::ranges::find(kAgentPorts, port) != kAgentPorts.end())
            return invalid(
                QStringLiteral("--host-ports: the nodes use port %1 themselves").arg(port));
        if (!ports.contains(port))
            ports.append(port);
    }
    return ports;
}

NodeAddresses nodeAddresses(const QString &name, const QString &loopback, int index)
{
    const int octet = kFirstNodeOctet + index;
    return {
        name, loopback, QStringLiteral("192.168.231.%1").arg(octet),
        QStringLiteral("02:71:64:00:00:%1").arg(octet, 2, 16, QLatin1Char('0'))};
}

} // namespace qd::host
