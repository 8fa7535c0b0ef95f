// SPDX-License-Identifier: GPL-3.0-or-later
#include "demo_connector.h"

#include "shared/base/invalid.h"

namespace qd::demo {

Result<std::unique_ptr<session::Client>> DemoConnector::open(const QString &profile)
{
    const bool isStaging = profile == QLatin1String("staging") && m_kind == QLatin1String("normal");
    auto client = std::make_unique<DemoClient>(isStaging ? QStringLiteral("fleet:5") : m_kind);
    m_clients.insert(profile, client.get());
    m_client = client.get();
    return std::unique_ptr<session::Client>(std::move(client));
}

void DemoConnector::forget(const QString &profile)
{
    m_profiles.removeIf([&profile](const auto &entry) { return entry.name == profile; });
}

void DemoConnector::beginPairing(
    const QString &token, const QString &address, const QString &via,
    std::function<void(const Result<QString> &)> done)
{
    m_pairingAddress = address;
    m_pairingVia = via;
    if (!token.startsWith(QLatin1String("qd1."))) {
        done(invalid(
            QStringLiteral("This is not a join token; expected one that starts with qd1.")));
        return;
    }
    done(DataSet::builtIn().fixture("fingerprint").toString());
}

void DemoConnector::confirmPairing(
    const QString &profileName, std::function<void(const Result<QString> &)> done)
{
    const QString name = profileName.isEmpty() ? QStringLiteral("harbour-2") : profileName;
    m_profiles.append({name, QStringLiteral("harbour"), m_pairingAddress, m_pairingVia});
    done(name);
}

std::unique_ptr<models::ScriptRunner> DemoConnector::scriptRunner(const QString &)
{
    return std::make_unique<DemoScriptRunner>();
}

void DemoScriptRunner::start(const QString &text, const QString &fileName)
{
    m_running = true;
    const QCborArray lines = DataSet::builtIn().fixture("scriptOutput").toArray();
    for (const QCborValue &line : lines)
        Q_EMIT output(line.toString(), Kind::Print);
    if (text.contains(QLatin1String("while (true)")))
        return; // until it is stopped
    m_running = false;
    if (!text.contains(QLatin1String("throw"))) {
        Q_EMIT finished(0);
        return;
    }
    Q_EMIT output(QStringLiteral("watch out: billing-worker.service has failed"), Kind::Alert);
    Q_EMIT output(QStringLiteral("%1:4: Error: the API is gone").arg(fileName), Kind::Error);
    Q_EMIT finished(1);
}

void DemoScriptRunner::stop()
{
    if (!m_running)
        return;
    m_running = false;
    Q_EMIT output(QStringLiteral("stopped"), Kind::Error);
    Q_EMIT finished(130);
}

} // namespace qd::demo
