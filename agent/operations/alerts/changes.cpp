// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/changes.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/operations/alerts/engine/requests.h"
#include "agent/operations/alerts/transport.h"
#include "agent/store/client/operations.h"
#include "shared/base/string_utils.h"

namespace qd::alerts {
namespace {

/// Returns whether the key existed.
Task<bool> removeKey(store::StoreClient &store, QString key)
{
    const auto request = store::deleteRequest(key);
    const auto removed = co_await store::write(store, request);
    if (!removed && removed.error().code != code::keyNotFound)
        co_return fail(removed.error());
    co_return removed.has_value();
}

tl::unexpected<Error> unknownReceiver(const QString &name)
{
    return fail(code::notFound, "Unknown receiver \"" + name + "\"; see qdctl alert receiver list");
}

} // namespace

Task<> Changes::setReceiver(api::SetAlertReceiver settings) const
{
    QD_CO_TRY(checkReceiver(settings));
    if (!records.receivers.contains(settings.name) && records.receivers.size() >= kMaxReceivers)
        co_return fail(code::limit, QStringLiteral("A cluster can have at most 20 receivers"));
    const QString key = kReceiversKey + u'/' + settings.name;
    auto editing = store::editKey(agent.store, key, [&](const Result<QByteArray> &stored) {
        const auto old = kFormat.decode<Receiver>(stored.value_or(QByteArray()));
        const bool isSameDestination = old && old->settings.kind == settings.kind &&
                                       old->settings.url == settings.url &&
                                       old->settings.to == settings.to;
        return kFormat.encode(Receiver{isSameDestination ? old->id : randomHex(8), settings});
    });
    co_return co_await editing;
}

Task<Receiver> Changes::readReceiver(QString name) const
{
    QD_CO_TRY(checkName(name));
    const QString key = kReceiversKey + u'/' + name;
    const auto stored = co_await store::quorumGet(agent.store, key);
    if (!stored && stored.error().code == code::keyNotFound)
        co_return unknownReceiver(name);
    QD_CO_TRY(stored);
    Records one;
    one.put(key, stored->node.value);
    if (!one.errors.isEmpty())
        co_return fail(code::corrupt, one.errors.first());
    co_return one.receivers.first();
}

Task<> Changes::removeReceiver(QString name) const
{
    QD_CO_TRY(checkName(name));
    const QString receiverKey = kReceiversKey + u'/' + name;
    const QString deliveryKey = kDeliveriesKey + u'/' + name;
    QD_CO_TRY_ASSIGN(existed, co_await removeKey(agent.store, receiverKey));
    if (!*existed)
        co_return unknownReceiver(name);
    QD_CO_TRY(co_await removeKey(agent.store, deliveryKey));
    QD_CO_TRY_ASSIGN(others, co_await store::quorumGet(agent.store, kReceiversKey));
    if (others->node.children.empty())
        QD_CO_TRY(co_await removeKey(agent.store, kHealthKey));
    co_return {};
}

Task<AlertSilence> Changes::addSilence(api::AddAlertSilence request, QString creator) const
{
    QD_CO_TRY_ASSIGN(checked, silenceFrom(request, currentTime(agent)));
    if (records.silences.size() >= kMaxSilences)
        co_return fail(code::limit, QStringLiteral("A cluster can have at most 100 silences"));
    AlertSilence silence = *checked;
    silence.id = randomHex(4);
    silence.creator = creator;
    const auto creation = store::createRequest(
        kSilencesKey + u'/' + silence.id, kFormat.encode(silence), 60LL * request.minutes);
    QD_CO_TRY(co_await store::write(agent.store, creation));
    co_return silence;
}

Task<> Changes::removeSilence(QString id) const
{
    QD_CO_TRY(checkName(id));
    const QString key = kSilencesKey + u'/' + id;
    QD_CO_TRY_ASSIGN(existed, co_await removeKey(agent.store, key));
    if (!*existed)
        co_return fail(code::notFound, "Unknown silence \"" + id + "\"; it may have expired");
    co_return {};
}

Task<> Changes::report(api::AlertReport request, rpc::Caller caller) const
{
    QD_CO_TRY(checkReporter(caller, request.source));
    const QDateTime now = currentTime(agent);
    QD_CO_TRY(reportFrom(request, {}, now));
    const QString key = kReportsKey + u'/' + request.source;
    bool isChanged = false;
    if (request.alerts.isEmpty()) {
        const auto stored = co_await store::quorumGet(agent.store, key);
        if (!stored && stored.error().code == code::keyNotFound)
            co_return {};
        QD_CO_TRY_ASSIGN(existed, co_await removeKey(agent.store, key));
        isChanged = *existed;
    } else {
        qsizetype otherBytes = 0;
        for (auto each = records.reports.begin(); each != records.reports.end(); ++each)
            otherBytes += each.key() == request.source ? 0 : kFormat.encode(*each).size();
        const auto edit = [&](const Result<QByteArray> &stored) -> Result<QByteArray> {
            QD_TRY_ASSIGN(old, stored ? kFormat.decode<Report>(*stored) : Report());
            QD_TRY_ASSIGN(next, reportFrom(request, old->alerts, now));
            const QByteArray value = kFormat.encode(*next);
            if (otherBytes + value.size() > kMaxReportBytes)
                return fail(code::limit, QStringLiteral("The reported alerts exceed 256 KiB"));
            isChanged = !std::ranges::equal(old->alerts, next->alerts, {}, &Alert::id, &Alert::id);
            return value;
        };
        auto editing = store::editKey(agent.store, key, edit);
        QD_CO_TRY(co_await editing);
    }
    if (isChanged) {
        ClusterEvent event;
        event.severity = ClusterEvent::Severity::Info;
        event.kind = "alert.reported";
        event.subject = request.source;
        event.message =
            QStringLiteral("Firing alerts of %1: %2, reported by %3")
                .arg(request.source, QString::number(request.alerts.size()), caller.text());
        agent.events.record(event);
    }
    co_return {};
}

} // namespace qd::alerts
