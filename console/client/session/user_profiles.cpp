// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/user_profiles.h"

#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFile>

namespace qd::session {
namespace {

QString inside(const QString &folder, const QString &name)
{
    return (folder.isEmpty() ? configFolder() : folder) + QLatin1Char('/') + name;
}

/// `quarterdeckd local up` leaves this marker. Deleting such a cluster's directory must not leave
/// keychain entries behind.
bool belongsToLocalCluster(const QString &folder)
{
    return QFile::exists(inside(folder, QStringLiteral("local.paired")));
}

} // namespace

UserProfiles::UserProfiles(const QString &folder)
    : m_defaultFile(inside(folder, QStringLiteral("default-profile")))
    , m_secrets(inside(folder, QStringLiteral("keys")), belongsToLocalCluster(folder))
    , m_store(inside(folder, QStringLiteral("profiles")), m_secrets)
{
}

void UserProfiles::add(
    const Profile &profile, const QByteArray &keyPem, const KeyStore::Stored &done)
{
    m_secrets.store(profile.name, keyPem, [this, profile, done](const Result<QString> &warning) {
        const auto saved = warning ? m_store.update(profile) : Result<void>();
        done(saved ? warning : fail(saved.error()));
    });
}

QString UserProfiles::defaultName() const
{
    const QByteArray text = readTextFile(m_defaultFile, kMaxConfigFileBytes).value_or(QByteArray());
    const QString name = QString::fromUtf8(text).section(u'\n', 0, 0);
    return !name.isEmpty() && m_store.load(name) ? name : QString();
}

Result<void> UserProfiles::setDefault(const QString &name)
{
    if (name.isEmpty() && !QFile::exists(m_defaultFile))
        return {};
    return replaceFile(m_defaultFile, name.toUtf8() + '\n');
}

Result<Profile> UserProfiles::choose(const QString &name) const
{
    if (!name.isEmpty()) {
        const auto found = m_store.load(name);
        if (found || found.error().code != code::notFound)
            return found;
    }
    const QList<Profile> all = m_store.all();
    QStringList names;
    for (const Profile &profile : all)
        names.append(profile.name);
    const QString list = names.join(QStringLiteral(", "));
    if (all.isEmpty())
        return fail(
            code::notFound, QStringLiteral("Not paired with a cluster yet. "
                                           "Run qdctl pair TOKEN --address ADDRESS."));
    if (!name.isEmpty())
        return fail(
            code::notFound,
            QStringLiteral("Unknown profile \"%1\". Available: %2").arg(name, list));
    if (const qsizetype index = names.indexOf(defaultName()); index >= 0)
        return all.at(index);
    if (all.size() > 1)
        return fail(
            code::badInput,
            QStringLiteral("There are several profiles (%1): choose one with --profile, or set a "
                           "default with qdctl profile use NAME.")
                .arg(list));
    return all.first();
}

} // namespace qd::session
