// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/operations/alerts/engine/records.h"
#include "agent/operations/core/records.h"

namespace qd::alerts {

/// Keeps `values` current. The last readable value of a record stays in effect.
template <class T>
std::unique_ptr<operations::RecordMirror>
mirrorInto(QMap<QString, T> &values, store::StoreClient &store, const QString &path)
{
    auto records = std::make_unique<operations::Records<T>>(store, path, kFormat);
    QObject::connect(
        records.get(), &operations::RecordMirror::changed, [&values, &from = *records] {
            values.removeIf([&from](const auto &each) { return from.indexOf(each.key()) == 0; });
            values.insert(from.all());
        });
    return records;
}

/// The stored state of alerts on a voter, and the writes that control methods request.
struct Catalog {
    bool isReady() const
    {
        return std::ranges::all_of(mirrors, &operations::RecordMirror::isReady);
    }
    /// Why a record cannot be decoded, by key.
    QMap<QString, QString> errors() const;

    Task<> setReceiver(api::SetAlertReceiver settings) const;
    Task<> removeReceiver(QString name) const;
    Task<AlertSilence> addSilence(api::AddAlertSilence request, QString creator) const;
    Task<> removeSilence(QString id) const;
    /// Checks that the caller may report this source. Writes only if the report has changed.
    Task<> report(api::AlertReport request, rpc::Caller caller) const;
    /// A current read of one receiver.
    Task<Receiver> readReceiver(QString name) const;

    const control::FeatureContext &agent;
    QMap<QString, Receiver> receivers = {};
    QMap<QString, Report> reports = {};
    QMap<QString, AlertSilence> silences = {};
    QMap<QString, Delivery> deliveries = {};
    QMap<QString, Report> health = {}; ///< one, with an empty name
    const std::array<std::unique_ptr<operations::RecordMirror>, 5> mirrors{
        mirrorInto(receivers, agent.store, kReceiversKey),
        mirrorInto(reports, agent.store, kReportsKey),
        mirrorInto(silences, agent.store, kSilencesKey),
        mirrorInto(deliveries, agent.store, kDeliveriesKey),
        mirrorInto(health, agent.store, kHealthKey)};
};

} // namespace qd::alerts
