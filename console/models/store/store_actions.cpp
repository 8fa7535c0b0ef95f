// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/store/store_actions.h"

#include "console/client/api/store_import.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::models {
namespace {

bool fitsInUndo(const QList<StoreEntry> &entries)
{
    qsizetype bytes = 0;
    for (const StoreEntry &entry : entries)
        bytes += entry.key.size() + entry.value.size();
    return entries.size() <= StoreActions::kMaxUndoKeys && bytes <= StoreActions::kMaxUndoBytes;
}

} // namespace

void StoreActions::setClient(session::Client *client)
{
    m_client = client;
    m_calls = std::make_unique<QObject>();
    if (client == nullptr)
        return;
    connect(
        session(), &ClusterSession::keyWritten, m_calls.get(),
        [this](const StoreEntry &before, const StoreEntry &after) {
            const QString label = tr("Saved %1").arg(after.key);
            if (before.modifiedIndex > 0)
                offerUndo(label, before, after.value);
            else
                Q_EMIT done(label);
        });
}

void StoreActions::readBackup(
    const QString &key, const std::function<void(const Result<Backup> &)> &then)
{
    if (m_client == nullptr)
        return;
    // The response is at most one frame, so a huge directory is never transferred.
    fromFuture(
        session::ClusterApi(*m_client).storeGet({.key = key, .recursive = true, .quorum = true}))
        .spawn(m_calls.get(), [then](const Result<session::StoreAnswer> &read) {
            if (!read)
                return then(fail(read.error()));
            const Backup backup = Backup{read->entry} + read->children;
            if (!fitsInUndo(backup))
                return then(fail(code::limit, tr("It has become too large to undo. Try again.")));
            then(backup);
        });
}

void StoreActions::prepareDelete(const QString &key)
{
    readBackup(key, [this, key](const Result<Backup> &backup) {
        if (backup || backup.error().code == code::limit)
            Q_EMIT deletePrepared(key, backup.has_value(), backup ? int(backup->size()) - 1 : 0);
        else
            Q_EMIT failed(tr("Cannot delete %1").arg(key), backup.error().text());
    });
}

void StoreActions::remove(const QString &key, bool isDir, double index, bool undoable)
{
    session::StoreWrite request;
    request.key = key;
    request.dir = request.recursive = isDir;
    if (!isDir)
        request.prevIndex = qint64(index);
    if (!undoable)
        return deleteKey(request, {});
    readBackup(key, [this, request](const Result<Backup> &backup) {
        if (backup)
            deleteKey(request, *backup);
        else
            Q_EMIT failed(tr("Cannot delete %1").arg(request.key), backup.error().text());
    });
}

void StoreActions::deleteKey(const session::StoreWrite &request, const Backup &backup)
{
    if (m_client == nullptr)
        return;
    fromFuture(session::ClusterApi(*m_client).storeDelete(request))
        .spawn(
            m_calls.get(), [this, backup, key = request.key, calls = QPointer(m_calls.get())](
                               const Result<session::StoreAnswer> &result) {
                if (!result) {
                    const bool hasChanged = result.error().code == code::compareFailed;
                    Q_EMIT failed(
                        tr("Cannot delete %1").arg(key),
                        hasChanged ? tr("It has changed since it was shown.")
                                   : result.error().text());
                } else if (backup.isEmpty()) {
                    Q_EMIT done(tr("Deleted %1").arg(key));
                } else {
                    session()->undoStack()->push(
                        tr("Deleted %1").arg(key), [this, calls, backup](const Done &finish) {
                            calls ? recreate(backup, finish) : finish(true);
                        });
                }
            });
}

void StoreActions::recreate(const Backup &backup, const Done &finish)
{
    QList<session::ImportStep> plan;
    for (const StoreEntry &entry : backup)
        plan.append({session::ImportStep::State::New, entry, 0, {}});
    fromFuture(session::runImport(*m_client, plan))
        .spawn(
            m_calls.get(), [this, finish, key = backup.first().key](
                               const Result<session::ImportOutcome> &outcome) {
                if (!outcome) {
                    Q_EMIT failed(tr("Cannot restore %1").arg(key), outcome.error().text());
                } else if (outcome->failures.isEmpty()) {
                    Q_EMIT done(tr("Restored %1").arg(key));
                } else {
                    const session::ImportFailure &first = outcome->failures.first();
                    Q_EMIT failed(
                        tr("Cannot restore all of %1").arg(key),
                        tr("Newer keys were kept. Restored: %1. Skipped: %2. First error: %3")
                            .arg(outcome->written)
                            .arg(outcome->failures.size())
                            .arg(first.error.text()));
                }
                finish(outcome.has_value());
            });
}

/// Writes `entry`, if the key has the `expected` value (when given). Returns what was replaced.
Task<std::optional<StoreEntry>>
StoreActions::writeBack(StoreEntry entry, std::optional<QByteArray> expected)
{
    const session::ClusterApi api(*m_client);
    const session::StoreGet request{.key = entry.key, .quorum = true};
    const auto current = co_await fromFuture(api.storeRead(request));
    if (!isOkOrKeyNotFound(current))
        co_return fail(current.error());
    if (expected && (!current || current->entry.dir || current->entry.value != *expected))
        co_return fail(code::conflict, tr("It has changed since. The newer state was kept."));
    using State = session::ImportStep::State;
    const session::StoreWrite write = session::writeOf(
        {current ? State::Changed : State::New, entry, current ? current->entry.modifiedIndex : 0,
         QString()});
    const auto written = co_await fromFuture(api.storeSet(write));
    QD_CO_TRY(written);
    co_return current ? std::optional(current->entry) : std::nullopt;
}

void StoreActions::offerUndo(
    const QString &label, const StoreEntry &before, const QByteArray &written)
{
    if (!fitsInUndo({before})) {
        Q_EMIT done(label);
        return;
    }
    session()->undoStack()->push(
        label, [this, before, written, calls = QPointer(m_calls.get())](const Done &finish) {
            if (!calls)
                return finish(true);
            writeBack(before, written).spawn(calls, [this, before, finish](const auto &result) {
                if (result)
                    Q_EMIT done(tr("Restored %1").arg(before.key));
                else
                    Q_EMIT failed(tr("Cannot restore %1").arg(before.key), result.error().text());
                finish(result || result.error().code == code::conflict);
            });
        });
}

void StoreActions::restore(StoreEvents *events, int row, bool old)
{
    const auto entry = events == nullptr ? std::nullopt : events->restorable(row, old);
    if (m_client == nullptr || !entry)
        return;
    writeBack(*entry, std::nullopt).spawn(m_calls.get(), [this, entry](const auto &replaced) {
        if (!replaced)
            Q_EMIT failed(tr("Cannot restore %1").arg(entry->key), replaced.error().text());
        else if (*replaced)
            offerUndo(tr("Restored %1").arg(entry->key), **replaced, entry->value);
        else
            Q_EMIT done(tr("Restored %1").arg(entry->key));
    });
}

} // namespace qd::models
