// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/engine/records.h"

#include "shared/base/string_utils.h"

namespace qd::alerts {
namespace {

template <class Record>
Result<void> decodeInto(QMap<QString, Record> &map, const QString &name, const QByteArray &value)
{
    return kFormat.decode<Record>(value).map(
        [&](const Record &record) { map.insert(name, record); });
}

template <class Value>
void removeWithin(QMap<QString, Value> &map, const QString &prefix, const QString &removed)
{
    map.removeIf([&](typename QMap<QString, Value>::iterator entry) {
        return isPathWithin(QString(prefix + entry.key()), removed);
    });
}

} // namespace

void Records::put(const QString &key, const QByteArray &value)
{
    const QString directory = key.section(u'/', 0, -2);
    const QString name = key.section(u'/', -1);
    Result<void> decoded;
    if (key == kHealthKey)
        decoded =
            kFormat.decode<Report>(value).map([&](const Report &all) { health = all.alerts; });
    else if (directory == kReceiversKey)
        decoded = decodeInto(receivers, name, value);
    else if (directory == kReportsKey)
        decoded = decodeInto(reports, name, value);
    else if (directory == kSilencesKey)
        decoded = decodeInto(silences, name, value);
    else if (directory == kDeliveriesKey)
        decoded = decodeInto(deliveries, name, value);
    if (decoded)
        errors.remove(key);
    else if (directory == kReceiversKey) // the cause could quote a secret
        errors.insert(key, "Cannot read " + key + "; upgrade this node, or set the receiver again");
    else
        errors.insert(key, decoded.error().during("Cannot read " + key).text());
}

void Records::remove(const QString &key)
{
    removeWithin(receivers, kReceiversKey + u'/', key);
    removeWithin(reports, kReportsKey + u'/', key);
    removeWithin(silences, kSilencesKey + u'/', key);
    removeWithin(deliveries, kDeliveriesKey + u'/', key);
    removeWithin(errors, {}, key);
    if (isPathWithin(kHealthKey, key))
        health.clear();
}

int rankOf(const QString &severity)
{
    return int(QStringList{"info", "warning", "error"}.indexOf(severity));
}

const Alert *findAlert(const Alerts &alerts, const QString &id)
{
    const auto found = std::ranges::find(alerts, id, &Alert::id);
    return found == alerts.end() ? nullptr : &*found;
}

} // namespace qd::alerts
