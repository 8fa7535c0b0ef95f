// SPDX-License-Identifier: GPL-3.0-or-later
#include "engine_lease.h"

#include "console/client/api/cluster_api.h"
#include "console/client/session/calls.h"
#include "shared/async/while_alive.h"
#include "shared/formats/codec/codec.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/model/store_entry.h"

#include <QJsonDocument>
#include <QJsonObject>

namespace qd::models {
namespace {

const QString kFolder = QStringLiteral("/_coreos.com/fleet/lease");
const QString kKey = kFolder + QStringLiteral("/engine-leader");

/// {"MachineID": ..., "Version": ...}, or the id alone, as the first fleets wrote it.
QString holderOf(const QByteArray &value)
{
    const QJsonDocument json = QJsonDocument::fromJson(value);
    return json.isObject() ? json.object().value(QLatin1String("MachineID")).toString()
                           : QString::fromUtf8(value);
}

} // namespace

EngineLease::EngineLease(const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_clock(clock)
{
    m_second.setInterval(1'000);
    connect(&m_second, &QTimer::timeout, this, &EngineLease::tick);
}

void EngineLease::watch(session::Client *client)
{
    m_source.reset();
    forget();
    m_client = client;
    if (!client) {
        m_second.stop();
        return;
    }
    m_second.start();
    m_source = session::subscribe(*client, api::kStore, {kFolder});
    connect(m_source.get(), &session::Subscription::reset, this, [this](const auto &rows) {
        forget();
        take(rows);
    });
    connect(
        m_source.get(), &session::Subscription::changed, this,
        [this](const QList<QCborMap> &rows, const QStringList &removed) {
            if (removed.contains(kKey))
                forget();
            take(rows);
        });
}

int EngineLease::secondsLeft() const
{
    return int(qMax<qint64>(0, m_endsMs - m_clock.monotonicMs() + 999) / 1'000);
}

void EngineLease::forget()
{
    if (std::exchange(m_machineId, {}).isEmpty())
        return;
    Q_EMIT changed();
}

void EngineLease::take(const QList<QCborMap> &rows)
{
    for (const QCborMap &row : rows) {
        const auto entry = codec::fromCbor<StoreEntry>(row);
        if (entry && entry->key == kKey)
            take(*entry);
    }
}

void EngineLease::take(const StoreEntry &entry)
{
    m_machineId = holderOf(entry.value);
    m_endsMs = m_clock.monotonicMs() + entry.ttl * 1'000;
    Q_EMIT changed();
}

/// A renewal causes no event, so the key is read again before its time is up.
void EngineLease::tick()
{
    constexpr int kRereadSeconds = 4;
    Q_EMIT changed();
    if (!m_client || m_machineId.isEmpty() || secondsLeft() > kRereadSeconds ||
        std::exchange(m_isReading, true))
        return;
    session::ClusterApi(*m_client)
        .storeGet({kKey, false, true, false, QString()})
        .then(whileAlive(this, [this](const Result<session::StoreAnswer> &answer) {
            m_isReading = false;
            if (answer && !m_machineId.isEmpty()) // else the countdown goes on
                take(answer->entry);
        }));
}

} // namespace qd::models
