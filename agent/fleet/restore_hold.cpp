// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/restore_hold.h"

#include "agent/store/client/operations.h"
#include "shared/base/log.h"

#include <QFile>
#include <QTimer>
#include <algorithm>
#include <utility>

namespace qd::fleet {

namespace {

constexpr int kHoldRetryMs = 1'000;

QStringList launchedUnits(const store::Node &jobs, const Keys &keys)
{
    QStringList units;
    for (const store::Node &job : jobs.children) {
        const QString unit = job.key.section(u'/', -1);
        const auto isLaunched = [&](const store::Node &node) {
            return node.key == keys.targetState(unit) && node.value == "launched";
        };
        if (std::any_of(job.children.begin(), job.children.end(), isLaunched))
            units.append(unit);
    }
    return units;
}

} // namespace

RestoreHold::RestoreHold(QString markerFile, store::StoreClient &store)
    : m_markerFile(std::move(markerFile))
    , m_store(store)
{
}

bool RestoreHold::isPending() const
{
    return !m_markerFile.isEmpty() && QFile::exists(m_markerFile);
}

void RestoreHold::start()
{
    holdLaunchedUnits().spawn(this, [this](const Result<quint64> &index) {
        if (index) {
            Q_EMIT written(*index);
            return;
        }
        qCWarning(lcFleet).noquote()
            << "Cannot hold the units of the restored backup; retrying:" << index.error().text();
        QTimer::singleShot(kHoldRetryMs, this, &RestoreHold::start);
    });
}

Task<quint64> RestoreHold::holdLaunchedUnits()
{
    const QString directory = m_keys.job({});
    const auto jobs = co_await store::quorumList(m_store, directory);
    if (!isOkOrKeyNotFound(jobs))
        co_return fail(jobs.error());
    const auto probe = co_await store::quorumGet(m_store, "/registry/namespaces/default");
    if (!isOkOrKeyNotFound(probe) && probe.error().code != code::notADirectory)
        co_return fail(probe.error());
    // The field distinguishes our objects from those of a Kubernetes that uses the store as etcd.
    const bool usesPods = probe && probe->node.value.contains("\"storageVersion\"");
    const QStringList units = jobs ? launchedUnits(jobs->node, m_keys) : QStringList();
    const QStringList names = usesPods ? units + QStringList(kHeldPods) : units;
    quint64 index = 0;
    for (const QString &name : names) {
        const auto request = store::putRequest(m_keys.held(name), "restored");
        QD_CO_TRY_ASSIGN(event, co_await store::write(m_store, request));
        index = event->node.modifiedIndex;
    }
    if (!QFile::remove(m_markerFile) && isPending())
        co_return fail(code::io, QStringLiteral("cannot remove %1").arg(m_markerFile));
    if (!names.isEmpty())
        qCWarning(lcFleet).noquote()
            << "Restored from a backup:" << units.size()
            << (usesPods ? "launched units and all pods" : "launched units")
            << "are held. If the original cluster is gone, start them with "
               "`qdctl store rm --recursive /_coreos.com/fleet/held`.";
    co_return index;
}

} // namespace qd::fleet
