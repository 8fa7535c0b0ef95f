// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/catalog.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/operations/alerts/engine/requests.h"
#include "agent/operations/alerts/transport.h"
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

QString describeUnreadable(const QString &key, const Error &error)
{
    if (store::isAtOrBelow(key, kReceiversKey)) // the cause could quote a secret
        return "Cannot read " + key + "; upgrade this node, or set the receiver again";
    return error.during("Cannot read " + key).text();
}

} // namespace

QMap<QString, QString> Catalog::errors() const
{
    QMap<QString, QString> all;
    for (const auto &mirror : mirrors) {
        for (const auto &[name, error] : mirror->errors().asKeyValueRange())
            all.insert(mirror->keyOf(name), describeUnreadable(mirror->keyOf(name), error));
    }
    return all;
}

Task<> Catalog::setReceiver(api::SetAlertReceiver settings) const
{
    QD_CO_TRY(checkReceiver(settings));
    if (!receivers.contains(settings.name) && receivers.size() >= kMaxReceivers)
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

Task<Receiver> Catalog::readReceiver(QString name) const
{
    QD_CO_TRY(checkName(name));
    const QString key = kReceiversKey + u'/' + name;
    const auto stored = co_await store::quorumGet(agent.store, key);
    if (!stored && stored.error().code == code::keyNotFound)
        co_return unknownReceiver(name);
    QD_CO_TRY(stored);
    const auto receiver = kFormat.decode<Receiver>(stored->node.value);
    co_return receiver ? receiver : fail(code::corrupt, describeUnreadable(key, receiver.error()));
}

Task<> Catalog::removeReceiver(QString name) const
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

Task<AlertSilence> Catalog::addSilence(api::AddAlertSilence request, QString creator) const
{
    QD_CO_TRY_ASSIGN(checked, silenceFrom(request, currentTime(agent)));
    if (silences.size() >= kMaxSilences)
        co_return fail(code::limit, QStringLiteral("A cluster can have at most 100 silences"));
    AlertSilence silence = *checked;
    silence.id = randomHex(4);
    silence.creator = creator;
    const auto creation = store::createRequest(
        kSilencesKey + u'/' + silence.id, kFormat.encode(silence), 60LL * request.minutes);
    QD_CO_TRY(co_await store::write(agent.store, creation));
    co_return silence;
}

Task<> Catalog::removeSilence(QString id) const
{
    QD_CO_TRY(checkName(id));
    const QString key = kSilencesKey + u'/' + id;
    QD_CO_TRY_ASSIGN(existed, co_await removeKey(agent.store, key));
    if (!*existed)
        co_return fail(code::notFound, "Unknown silence \"" + id + "\"; it may have expired");
    co_return {};
}

Task<> Catalog::report(api::AlertReport request, rpc::Caller caller) const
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
        for (auto each = reports.begin(); each != reports.end(); ++each)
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
    if (isChanged)
        agent.events.record(
            {.kind = "alert.reported",
             .subject = request.source,
             .message =
                 QStringLiteral("Firing alerts of %1: %2, reported by %3")
                     .arg(request.source, QString::number(request.alerts.size()), caller.text())});
    co_return {};
}

} // namespace qd::alerts
