// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/capture/replay_client.h"

#include "console/client/session/refusal.h"
#include "shared/protocol/api/methods/metrics.h"

#include <QCoreApplication>
#include <QPointer>
#include <QTimer>

namespace qd::capture {
namespace {

class ReplaySubscription final : public session::Subscription {
public:
    ReplaySubscription(ReplayClient &client, QString source)
        : m_client(&client)
        , m_source(std::move(source))
    {
        QTimer::singleShot(0, this, &ReplaySubscription::update);
        connect(&client, &ReplayClient::moved, this, &ReplaySubscription::update);
    }

private:
    void update()
    {
        if (!m_client)
            return;
        const Capture &capture = m_client->capture();
        const qint64 to = m_client->position();
        const qint64 from = std::exchange(m_position, to);
        Capture::Change change;
        if (from >= 0)
            change = capture.between(m_source, std::min(from, to), std::max(from, to));
        const bool isDelta = change.kind == Capture::Kind::Delta;
        if (from >= 0 && isDelta && (change.rows.isEmpty() || m_isMissing))
            return;
        if (from < 0 || to < from)
            change = capture.at(m_source, to);
        m_isMissing = change.kind == Capture::Kind::Missing;
        QList<QCborMap> rows;
        QStringList removed;
        for (auto row = change.rows.cbegin(); row != change.rows.cend(); ++row)
            row->isEmpty() ? removed.append(row.key()) : rows.append(decodeRow(*row));
        if (change.kind == Capture::Kind::Delta)
            return Q_EMIT changed(rows, removed);
        const QPointer self(this);
        if (!m_isMissing || from >= 0) // rows of another time must not remain
            Q_EMIT reset(rows);
        if (self && m_isMissing)
            Q_EMIT failed(notCaptured());
    }

    QPointer<ReplayClient> m_client;
    QString m_source;
    qint64 m_position = -1;
    bool m_isMissing = false;
};

/// A capture has each usage history as it was at its end. This removes the later samples.
Result<QCborMap> usageUntil(const QCborMap &reply, qint64 time)
{
    auto history = api::fromCbor<api::UsageHistory>(reply);
    if (!history || history->stepSeconds <= 0)
        return fail(notCaptured());
    const qint64 stepMs = history->stepSeconds * qint64(1000);
    const qint64 aheadMs = std::max<qint64>(0, history->end.toMSecsSinceEpoch() - time);
    const qint64 later = (aheadMs + stepMs - 1) / stepMs;
    history->end = history->end.addMSecs(-later * stepMs);
    for (api::UsageSeries &series : history->series) {
        const qsizetype kept = series.values.size() - later;
        if (kept <= 0 && later > 0)
            return fail(notCaptured());
        series.values = QList<qint64>(later, -1) + series.values.first(kept);
    }
    if (later > 0)
        history->warnings.clear(); // they describe the end
    return api::toMap(*history);
}

} // namespace

Error notCaptured()
{
    return fail(
               code::unsupported,
               QCoreApplication::translate("Capture", "Not recorded in this capture."))
        .value();
}

ReplayClient::ReplayClient(Capture capture)
    : m_capture(std::move(capture))
{
    seek(m_capture.end());
}

void ReplayClient::seek(qint64 time)
{
    m_position = std::clamp(time, m_capture.start(), m_capture.end());
    const QCborMap row = decodeRow(m_capture.at(kSessionSource, m_position).rows.value({}));
    Q_EMIT moved();
    if (std::exchange(m_session, row) != row)
        Q_EMIT stateChanged(state());
}

session::Client::State ReplayClient::state() const
{
    return m_session.value(QLatin1String("connected")).toBool(true) ? State::Connected
                                                                    : State::Reconnecting;
}

QCborMap ReplayClient::welcome() const
{
    QCborMap welcome = m_session;
    welcome.insert(QStringLiteral("role"), QStringLiteral("viewer"));
    return welcome;
}

QFuture<Result<QCborMap>>
ReplayClient::call(const QString &method, const QCborMap &params, const session::CallOptions &)
{
    const QByteArray row =
        m_capture.at(kRepliesSource, m_capture.end()).rows.value(replyKey(method, params));
    if (row.isEmpty())
        return session::finishedCall(fail(notCaptured()));
    const QCborMap reply = decodeRow(row).value(QLatin1String("reply")).toMap();
    if (m_position == m_capture.end())
        return session::finishedCall(reply);
    const bool isHistory = method == QLatin1String(api::kMetricsCluster.name) ||
                           method == QLatin1String(api::kMetricsHistory.name);
    return session::finishedCall(isHistory ? usageUntil(reply, m_position) : fail(notCaptured()));
}

std::unique_ptr<session::Subscription>
ReplayClient::subscribe(const QString &collection, const QCborMap &params)
{
    // No source has the name of a subscription with parameters.
    return std::make_unique<ReplaySubscription>(*this, replyKey(collection, params).trimmed());
}

std::unique_ptr<session::ByteStream>
ReplayClient::open(const QString &, const QCborMap &, const session::CallOptions &)
{
    return session::refusedStream(notCaptured());
}

} // namespace qd::capture
