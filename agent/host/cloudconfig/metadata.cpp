// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/metadata.h"

#include "agent/host/cloudconfig/schema.h"
#include "shared/base/nesting_limits.h"
#include "shared/formats/unitfile/environment.h"
#include "shared/os/text_file.h"

#include <QHostAddress>
#include <QJsonDocument>
#include <QJsonObject>
#include <QRegularExpression>
#include <climits>

namespace qd::cloudconfig {

namespace {

constexpr std::array kAddressMembers{
    &NodeAddresses::privateIpv4, &NodeAddresses::publicIpv4, &NodeAddresses::privateIpv6,
    &NodeAddresses::publicIpv6};

tl::unexpected<Error> tooManyKeys()
{
    return fail(
        code::limit, QStringLiteral("The metadata has more than %1 keys").arg(kMaxMetadataKeys));
}

} // namespace

Result<Metadata> parseConfigDriveMetadata(const QByteArray &json)
{
    const auto text = decodeText(json);
    QD_TRY(text ? checkJsonNesting(*text) : fail(text.error()));
    const QJsonDocument document = QJsonDocument::fromJson(*text);
    if (!document.isObject())
        return fail(code::badInput, QStringLiteral("expected a JSON object"));
    const QJsonObject keys = document[u"public_keys"].toObject();
    if (keys.size() > kMaxMetadataKeys)
        return tooManyKeys();
    Metadata out{.hostName = document[u"hostname"].toString()};
    for (const auto &key : keys)
        out.sshKeys.append(key.toString().toUtf8());
    return checkedMetadata(out);
}

Result<QList<uint>> parseKeyListing(const QByteArray &listing)
{
    QList<uint> out;
    for (const QByteArray &line : listing.split('\n')) {
        if (line.trimmed().isEmpty())
            continue;
        bool isNumber = false;
        out.append(line.left(line.indexOf('=')).toUInt(&isNumber));
        if (!isNumber)
            return fail(code::badInput, QStringLiteral("Invalid public-keys; expected N=NAME"));
        if (out.size() > kMaxMetadataKeys)
            return tooManyKeys();
    }
    return out;
}

QString cloudConfigUrlIn(const QByteArray &commandLine)
{
    QString url;
    for (const QString &word : QString::fromUtf8(commandLine).simplified().split(u' ')) {
        if (word.section(u'=', 0, 0).replace(u'_', u'-') == u"cloud-config-url")
            url = word.section(u'=', 1).remove(u'"');
    }
    return url;
}

Result<Metadata> checkedMetadata(Metadata metadata)
{
    QString &name = metadata.hostName;
    name = name.simplified().section(u' ', 0, 0); // EC2 may append search domains
    if (name.size() > HOST_NAME_MAX)
        name = name.section(u'.', 0, 0);
    const QRegularExpression pattern(documentSchema().find(QStringLiteral("hostname"))->allowed);
    if (!name.isEmpty() && !pattern.match(name).hasMatch())
        return fail(code::badInput, QStringLiteral("The metadata has an invalid host name"));
    for (const auto member : kAddressMembers) {
        QByteArray &text = metadata.addresses.*member;
        const QHostAddress address(QString::fromLatin1(text.trimmed()));
        if (!text.trimmed().isEmpty() && (address.isNull() || text.contains('%')))
            return fail(code::badInput, QStringLiteral("The metadata has an invalid address"));
        text = address.toString().toLatin1();
    }
    return metadata;
}

NodeAddresses addressesIn(const QByteArray &environmentFile)
{
    const auto values = unitfile::environmentMap(unitfile::parseEnvironmentFile(environmentFile));
    const auto value = [&values](const char *name) { return values.value(name).toUtf8(); };
    return {
        value("COREOS_PRIVATE_IPV4"), value("COREOS_PUBLIC_IPV4"), value("COREOS_PRIVATE_IPV6"),
        value("COREOS_PUBLIC_IPV6")};
}

NodeAddresses withFallback(NodeAddresses preferred, const NodeAddresses &fallback)
{
    for (const auto member : kAddressMembers) {
        if ((preferred.*member).isEmpty())
            preferred.*member = fallback.*member;
    }
    return preferred;
}

} // namespace qd::cloudconfig
