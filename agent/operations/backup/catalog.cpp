// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/catalog.h"

#include "shared/base/string_utils.h"

#include <QDeadlineTimer>

namespace qd::backup {
namespace {

constexpr std::chrono::seconds kLockTime{45};
constexpr std::chrono::seconds kLockRenewal{5};

} // namespace

Error backupsOff()
{
    return {code::conflict, "Backups have no target; set one with `qdctl backup target`"};
}

QMap<QString, StoredRow> Catalog::rows() const
{
    QMap<QString, StoredRow> rows = m_rows.all();
    for (const auto &[id, error] : m_rows.errors().asKeyValueRange())
        rows.insert(id, {{.id = id}, {}, 0, error.text()});
    return rows;
}

Task<> Catalog::endNamespaceRestore(const QString &error)
{
    return edit([error](State &state) {
        state.namespaceRestore.reset();
        if (!error.isEmpty())
            state.error = error;
        return Result<void>();
    });
}

Task<> Catalog::endDeletions()
{
    return edit([](State &state) {
        state.deleting.clear();
        return Result<void>();
    });
}

Task<api::BackupTarget> Catalog::target()
{
    const auto stored = co_await store::quorumGet(m_store, kTargetKey);
    if (!stored)
        co_return fail(isKeyNotFound(stored) ? backupsOff() : stored.error());
    co_return decode<api::BackupTarget>(stored->node.value);
}

Task<> Catalog::saveTarget(const api::BackupTarget &target)
{
    return operations::commit(m_store, store::putRequest(kTargetKey, encode(target)));
}

Task<> Catalog::saveRows(QList<Manifest> backups)
{
    QD_CO_TRY(co_await sync());
    QMap<QString, StoredRow> gone = rows();
    for (const Manifest &backup : std::as_const(backups)) {
        const bool isListed = gone.contains(backup.id);
        StoredRow row = isListed ? gone.take(backup.id) : StoredRow::of(backup);
        // A row that release 0.2 has stored lacks the sequence.
        if (std::exchange(row.manifest.sequence, backup.sequence) != backup.sequence || !isListed)
            QD_CO_TRY(co_await saveRow(row));
    }
    const QStringList ids = gone.keys();
    for (const QString &id : ids)
        QD_CO_TRY(co_await m_rows.remove(id));
    co_return {};
}

Task<> Catalog::disable()
{
    auto reset = edit([](State &state) {
        state = {.series = state.series, .volumes = state.volumes, .keep = state.keep};
        return Result<void>();
    });
    QD_CO_TRY(co_await m_lock.remove());
    QD_CO_TRY(co_await operations::commit(m_store, store::deleteRequest(kTargetKey)));
    QD_CO_TRY(co_await reset);
    co_return co_await saveRows(QList<Manifest>());
}

Task<> Catalog::cancel()
{
    // The job ends at its next renewal, and no other may start before that.
    constexpr std::chrono::seconds pause = kLockRenewal + std::chrono::seconds(2);
    store::WriteRequest takeover = store::putRequest(kLockKey, "0 cancellation", kLockTime.count());
    QD_CO_TRY(co_await sync());
    if (!state().value_or(State()).namespaceRestore) // an interrupted one has no lock
        takeover.prevExist = true;
    const auto taken = co_await store::write(m_store, takeover);
    if (!taken && taken.error().code == code::keyNotFound)
        co_return fail(code::notFound, "No backup, verification or restore is in progress");
    QD_CO_TRY(taken);
    co_await sleepFor(pause);
    if (state().value_or(State()).namespaceRestore)
        QD_CO_TRY(co_await endNamespaceRestore(QString()));
    store::WriteRequest release = store::deleteRequest(kLockKey);
    release.prevValue = takeover.value;
    co_return co_await operations::commit(m_store, release);
}

Task<Backup> Catalog::renewLock(QByteArray value)
{
    store::WriteRequest renewal = store::putRequest(kLockKey, value, kLockTime.count());
    renewal.prevValue = value;
    // The margin covers a pause and a write that times out.
    const auto validity = kLockTime - 3 * kLockRenewal;
    for (QDeadlineTimer held(validity);;) {
        co_await sleepFor(kLockRenewal);
        const QDeadlineTimer next(validity);
        const auto renewed = co_await store::write(m_store, renewal);
        if (renewed)
            held = next;
        else if (isLostRace(renewed.error()))
            co_return fail(code::cancelled, "Cancelled by a user, or because the lock expired");
        else if (held.hasExpired())
            co_return fail(renewed.error().during("Cannot renew the lock of backups"));
    }
}

Task<Backup> Catalog::exclusively(QString activity, Task<Backup> job)
{
    const QByteArray value = (randomHex(8) + u' ' + activity).toUtf8();
    const auto locked = co_await operations::commit(
        m_store, store::createRequest(kLockKey, value, kLockTime.count()));
    if (!locked && locked.error().code == code::keyExists)
        co_return fail(code::conflict, "Another operation is in progress: " + this->activity());
    QD_CO_TRY(locked);
    auto owner = std::make_unique<QObject>();
    auto first = fromCallback<Backup>([&](const auto &done) {
        std::move(job).spawn(owner.get(), done);
        renewLock(value).spawn(owner.get(), done);
    });
    const auto result = co_await first;
    owner.reset();
    store::WriteRequest release = store::deleteRequest(kLockKey);
    release.prevValue = value;
    ignore(co_await operations::commit(m_store, release)); // otherwise it expires
    co_return result;
}

} // namespace qd::backup
