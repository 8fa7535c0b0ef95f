// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"
#include "console/client/session/user_profiles.h"

#include <QSslCertificate>

namespace qd::cli {
namespace {

QString locationName(session::KeyStore::Location location)
{
    using Location = session::KeyStore::Location;
    if (location == Location::Missing)
        return QStringLiteral("missing");
    return location == Location::File ? QStringLiteral("file") : QStringLiteral("keychain");
}

QJsonObject
describe(const session::Profile &profile, const QDateTime &expires, const QString &keyStore)
{
    return {
        {QStringLiteral("name"), profile.name},
        {QStringLiteral("cluster"), profile.clusterName},
        {QStringLiteral("clusterId"), profile.clusterId},
        {QStringLiteral("addresses"), QJsonArray::fromStringList(profile.addresses)},
        {QStringLiteral("keyStore"), keyStore},
        {QStringLiteral("via"), profile.via},
        {QStringLiteral("expires"), expires.toMSecsSinceEpoch()}};
}

void list(Invocation &run)
{
    session::UserProfiles profiles(run.values().text(QStringLiteral("config")));
    Table table({"NAME", "CLUSTER", "EXPIRES", "ADDRESSES", "KEY", "VIA"});
    QJsonArray items;
    const QList<session::Profile> all = profiles.store().all();
    for (const session::Profile &profile : all) {
        const QDateTime expires = profile.usesSso()
                                      ? profile.sessionEnd
                                      : QSslCertificate(profile.certificate).expiryDate();
        const bool over = expires < QDateTime::currentDateTimeUtc();
        const QString keyStore = locationName(profiles.keys().location(profile.name));
        QJsonObject item = describe(profile, expires, keyStore);
        item.insert(QStringLiteral("default"), profile.name == profiles.defaultName());
        items.append(item);
        table.add(
            {profile.name,
             profile.clusterName,
             {expires.toLocalTime().toString(QStringLiteral("yyyy-MM-dd")),
              over ? Tone::Bad : Tone::Plain},
             profile.addresses.join(QLatin1Char(' ')),
             keyStore,
             profile.via});
    }
    if (run.json())
        run.out().json({{QStringLiteral("revision"), 0}, {QStringLiteral("items"), items}});
    else if (table.isEmpty())
        run.out().note(QStringLiteral("No profiles. Create one with qdctl pair."));
    else
        table.print(run.out());
    run.finish();
}

} // namespace

QD_COMMAND(20)
Applet profileListApplet()
{
    Applet applet;
    applet.words = QStringList{"profile", "list"};
    applet.summary = "List the clusters that this user is paired with.";
    applet.details = "KEY shows where the private key is stored, and VIA the SSH jump host.";
    applet.examples = QStringList{"qdctl profile list", "qdctl profile list --json"};
    applet.needsCluster = false;
    applet.run = list;
    return applet;
}

} // namespace qd::cli
