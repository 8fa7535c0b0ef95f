// SPDX-License-Identifier: GPL-3.0-or-later
#include "live_table.h"

#include "console/client/session/remote_subscription.h"
#include "console/models/common/preferences.h"

#include <QDeadlineTimer>

namespace qd::models {
namespace {

constexpr int kFrameMs = 16;
/// Beyond this many rows that come, go or move in one frame, a view is told "all anew".
constexpr size_t kFewMoves = 64;
/// So many letters are taken back for nothing.
constexpr size_t kMostWider = 24;
/// The time that a filter may take over all rows.
constexpr int kMaxFilterMs = 5000;

} // namespace

/// What one frame's changes come to.
struct LiveTable::Batch {
    std::vector<int> hidden;   ///< shown rows that go
    std::vector<Slot> shown;   ///< slots that come
    std::vector<int> changed;  ///< shown rows whose content changed in place
    std::vector<Slot> removed; ///< slots to free when the view has let go of them
    int added = 0;
    bool currentTouched = false;
};

LiveTable::LiveTable(QObject *parent)
    : QAbstractListModel(parent)
    , m_frame([this] { flush(); }, kFrameMs)
{
    const auto retranslate = [this](const QString &key) {
        if (key != u"language" || count() == 0)
            return;
        Q_EMIT dataChanged(index(0), index(count() - 1));
        Q_EMIT currentChanged();
        Q_EMIT applied();
    };
    // Queued, so that the translator is installed first.
    connect(
        &Preferences::instance(), &Preferences::changed, this, retranslate, Qt::QueuedConnection);
}

LiveTable::~LiveTable() = default;

void LiveTable::attach(std::unique_ptr<session::Subscription> source)
{
    m_source = std::move(source);
    if (!m_source) {
        takeReset({});
        setPhase(Idle);
        setCurrentKey({});
        return;
    }
    setPhase(Loading);
    connect(m_source.get(), &session::Subscription::reset, this, &LiveTable::takeReset);
    connect(m_source.get(), &session::Subscription::changed, this, &LiveTable::queue);
    if (auto *const remote = qobject_cast<session::RemoteSubscription *>(m_source.get())) {
        remote->enablePaging();
        connect(remote, &session::RemoteSubscription::pageReceived, this, &LiveTable::takePage);
    }
    connect(m_source.get(), &session::Subscription::failed, this, [this](const Error &error) {
        setPhase(Failed, error.text());
    });
}

void LiveTable::setStaleness(const session::Staleness &staleness)
{
    const auto scope = [](const session::Staleness &of) {
        QStringList nodes;
        for (const SilentNode &node : of.status.silentNodes)
            nodes.append(node.nodeId);
        return std::pair(of.isTotal(), nodes);
    };
    const bool onlyAgesChanged = scope(staleness) == scope(m_staleness);
    m_staleness = staleness;
    bool any = staleness.isTotal();
    for (Slot slot = 0; !any && staleness.isAny() && slot < slotCount(); ++slot)
        any = isAlive(slot) && age(slot).has_value();
    const bool before = std::exchange(m_hasStaleRows, any);
    if (!before && !any)
        return;
    if (count() > 0)
        Q_EMIT dataChanged(index(0), index(count() - 1));
    Q_EMIT currentChanged();
    if (before != any)
        Q_EMIT hasStaleRowsChanged();
    if (before != any || !onlyAgesChanged)
        Q_EMIT applied();
}

QString LiveTable::currentAge() const
{
    const Slot slot = slotOf(m_currentKey);
    const auto seconds = slot < 0 ? std::nullopt : age(slot);
    return seconds ? session::lastKnownText(*seconds) : QString();
}

void LiveTable::setPhase(Phase phase, const QString &errorText)
{
    if (m_phase == phase && m_errorText == errorText)
        return;
    m_phase = phase;
    m_errorText = errorText;
    Q_EMIT phaseChanged();
}

void LiveTable::takeReset(const QList<QCborMap> &rows)
{
    beginResetModel();
    beginSnapshot();
    reserveSlots(rows.size());
    for (const QCborMap &row : rows)
        addToSnapshot(put(row, m_sortColumn));
    for (const Put &done : takeStaged(m_sortColumn).stored)
        addToSnapshot(done);
    endSnapshot();
}

/// The rows are shown after the last page.
void LiveTable::takePage(const QByteArrayList &rows, bool isFirst, bool isLast)
{
    beginResetModel();
    if (isFirst)
        beginSnapshot();
    for (const QByteArray &row : rows)
        addToSnapshot(putEncoded(row, m_sortColumn));
    isLast ? endSnapshot() : endResetModel();
}

void LiveTable::beginSnapshot()
{
    m_frame.stop();
    m_pendingRows.clear();
    m_pendingOrder.clear();
    m_pendingRemoved.clear();
    for (const Slot slot : std::exchange(m_selection, {}))
        m_keysToReselect.append(keyOf(slot));
    m_shownSelection.clear();
    clearSlots();
    take({});
    m_sorted.clear();
    m_displaced.clear();
    m_isDisplaced.clear();
    m_alive = 0;
}

void LiveTable::addToSnapshot(const Put &done)
{
    if (!done.added)
        return;
    ++m_alive;
    displace(done.slot);
}

void LiveTable::endSnapshot()
{
    m_wider.clear();
    settle();
    take(picked(m_sorted));
    const QStringList selected = std::exchange(m_keysToReselect, {});
    for (const QString &key : selected) {
        if (const Slot slot = slotOf(key); slot >= 0)
            m_selection.insert(slot);
    }
    updateShownSelection();
    endResetModel();
    if (!selected.isEmpty())
        Q_EMIT selectionChanged();
    setPhase(Ready);
    Q_EMIT countChanged();
    Q_EMIT currentChanged();
    Q_EMIT rebuilt();
    Q_EMIT applied();
}

void LiveTable::queue(const QList<QCborMap> &rows, const QStringList &removedKeys)
{
    // A row's newest state counts; a key that went and came again in one frame is a change.
    for (const QString &key : removedKeys) {
        m_pendingRemoved.insert(key);
        m_pendingRows.remove(key);
    }
    for (const QCborMap &row : rows) {
        const QString key = pendingKey(row);
        m_pendingRemoved.remove(key);
        m_pendingOrder.append(key);
        m_pendingRows.insert(key, row);
    }
    m_frame.schedule();
}

LiveTable::Staged LiveTable::takePending()
{
    Staged changes = takeStaged(m_sortColumn);
    for (const QString &key : std::as_const(m_pendingRemoved)) {
        if (const Slot slot = slotOf(key); slot >= 0)
            changes.removed.push_back(slot);
    }
    for (const QString &key : std::as_const(m_pendingOrder)) {
        // Taken, because a key that went and came again stands in the order twice.
        const auto row = m_pendingRows.find(key);
        if (row == m_pendingRows.end())
            continue;
        changes.stored.push_back(put(*row, m_sortColumn));
        m_pendingRows.erase(row);
    }
    m_pendingRows.clear();
    m_pendingOrder.clear();
    m_pendingRemoved.clear();
    return changes;
}

LiveTable::Batch LiveTable::batchOf(const Staged &changes)
{
    Batch batch{.removed = changes.removed};
    const Slot current = slotOf(m_currentKey);
    m_rowOfSlot.resize(size_t(slotCount()), -1);
    for (const Slot slot : changes.removed) {
        m_selection.remove(slot);
        displace(slot);
        if (m_rowOfSlot[size_t(slot)] >= 0)
            batch.hidden.push_back(m_rowOfSlot[size_t(slot)]);
        batch.currentTouched = batch.currentTouched || slot == current;
    }
    for (const Put &done : changes.stored) {
        if (!done.ok)
            continue;
        batch.added += done.added ? 1 : 0;
        if (done.added || done.sortFieldChanged)
            displace(done.slot);
        const int before = m_rowOfSlot[size_t(done.slot)];
        const bool accepted =
            m_filterError.isEmpty() && admits(done.slot) && accepts(done.slot, m_rowFilter);
        const bool moves = before >= 0 && accepted && done.sortFieldChanged;
        if (before >= 0 && (!accepted || moves))
            batch.hidden.push_back(before);
        if (accepted && (before < 0 || moves))
            batch.shown.push_back(done.slot);
        if (before >= 0 && accepted && !moves)
            batch.changed.push_back(before);
        batch.currentTouched = batch.currentTouched || done.slot == current;
    }
    return batch;
}

void LiveTable::flush()
{
    m_frame.stop();
    const int rowBefore = currentRow();
    const Staged changes = takePending();
    if (changes.stored.empty() && changes.removed.empty())
        return;
    m_wider.clear();
    Batch batch = batchOf(changes);
    const bool structural = !batch.hidden.empty() || !batch.shown.empty();
    if (batch.hidden.size() + batch.shown.size() <= kFewMoves && !m_rowFilter.isTooCostly()) {
        applyFew(batch);
    } else {
        for (const Slot slot : batch.removed)
            drop(slot);
        settle();
        retell(picked(m_sorted));
    }
    m_alive += batch.added - int(batch.removed.size());
    if (structural && updateShownSelection())
        Q_EMIT selectionChanged();
    if (structural || m_rowFilter.isTooCostly() || batch.added > 0 || !batch.removed.empty())
        Q_EMIT countChanged();
    if (batch.currentTouched || currentRow() != rowBefore)
        Q_EMIT currentChanged();
    Q_EMIT applied();
}

void LiveTable::applyFew(Batch &batch)
{
    // Rows that stay are told first: their numbers are those from before.
    emitChanged(std::move(batch.changed));
    removeShown(std::move(batch.hidden));
    for (const Slot slot : batch.removed)
        drop(slot);
    insertShown(batch.shown);
}

void LiveTable::emitChanged(std::vector<int> rows)
{
    std::sort(rows.begin(), rows.end());
    for (size_t from = 0; from < rows.size();) {
        size_t to = from;
        while (to + 1 < rows.size() && rows[to + 1] - rows[to] <= 1)
            ++to;
        Q_EMIT dataChanged(index(rows[from]), index(rows[to]));
        from = to + 1;
    }
}

void LiveTable::removeShown(std::vector<int> rows)
{
    std::sort(rows.begin(), rows.end(), std::greater<>());
    for (const int row : rows) {
        beginRemoveRows({}, row, row);
        m_rowOfSlot[size_t(m_order[size_t(row)])] = -1;
        m_order.erase(m_order.begin() + row);
        endRemoveRows();
    }
    if (rows.empty())
        return;
    for (size_t row = size_t(rows.back()); row < m_order.size(); ++row)
        m_rowOfSlot[size_t(m_order[row])] = int(row);
}

void LiveTable::insertShown(const std::vector<Slot> &slots_)
{
    for (const Slot slot : slots_) {
        const auto place = placeOf(m_order, slot, m_sortColumn, m_sortDescending);
        const int row = int(place - m_order.cbegin());
        beginInsertRows({}, row, row);
        m_order.insert(place, slot);
        endInsertRows();
    }
    if (slots_.empty())
        return;
    for (size_t row = 0; row < m_order.size(); ++row)
        m_rowOfSlot[size_t(m_order[row])] = int(row);
}

bool LiveTable::accepts(Slot slot, const RowFilter &filter) const
{
    const auto fields = [this, slot](const QString &name) { return fieldValues(slot, name); };
    return filter.isEmpty() || filter.matches(haystack(slot), fields);
}

QStringList LiveTable::matching(const QString &words, int limit) const
{
    const auto wanted = RowFilter::parse(words);
    const QDeadlineTimer deadline(kMaxFilterMs);
    QStringList out;
    for (Slot slot = 0; wanted && slot < slotCount() && out.size() < limit; ++slot) {
        if (slot % 256 == 255 && deadline.hasExpired())
            break;
        if (isAlive(slot) && accepts(slot, *wanted))
            out.append(keyOf(slot));
    }
    return out;
}

void LiveTable::displace(Slot slot)
{
    if (size_t(slot) >= m_isDisplaced.size())
        m_isDisplaced.resize(size_t(slotCount()) * 2, false);
    if (m_isDisplaced[size_t(slot)])
        return;
    m_isDisplaced[size_t(slot)] = true;
    m_displaced.push_back(slot);
}

void LiveTable::settle()
{
    if (m_displaced.empty())
        return;
    m_isDisplaced.resize(size_t(slotCount()), false);
    std::erase_if(m_sorted, [this](Slot slot) { return m_isDisplaced[size_t(slot)]; });
    std::erase_if(m_displaced, [this](Slot slot) {
        m_isDisplaced[size_t(slot)] = false;
        return !isAlive(slot);
    });
    sortSlots(m_displaced, m_sortColumn, m_sortDescending);
    // Comparisons miss the cache, so a few rows are placed by binary search instead of a merge.
    const bool areFew = m_displaced.size() * 8 < m_sorted.size();
    Order merged;
    auto from = m_sorted.cbegin();
    for (const Slot slot : m_displaced) {
        const auto to =
            areFew ? placeOf(m_sorted, slot, m_sortColumn, m_sortDescending) : m_sorted.cend();
        merged.insert(merged.end(), from, std::max(from, to));
        from = std::max(from, to);
        merged.push_back(slot);
    }
    merged.insert(merged.end(), from, m_sorted.cend());
    if (!areFew)
        mergeSlots(merged, m_sorted.size(), m_sortColumn, m_sortDescending);
    m_sorted = std::move(merged);
    m_displaced.clear();
}

LiveTable::Order LiveTable::picked(const Order &candidates)
{
    if (!m_filterError.isEmpty())
        return {};
    const bool isBounded = !RowFilter::isPlain(m_filter);
    const QDeadlineTimer deadline(kMaxFilterMs);
    Slot slot = 0;
    const RowFilter::Fields fields = [&](const QString &name) { return fieldValues(slot, name); };
    Order out;
    for (const Slot candidate : candidates) {
        slot = candidate;
        if (admits(slot) && (m_rowFilter.isEmpty() || m_rowFilter.matches(haystack(slot), fields)))
            out.push_back(slot);
        if (isBounded && (m_rowFilter.isTooCostly() || deadline.hasExpired())) {
            m_filterError = tr("The filter takes too long. Simplify its regular expression.");
            m_rowFilter = {};
            return {};
        }
    }
    return out;
}

/// Another letter only takes from what is shown; letters that are taken back again give what was
/// shown before them.
LiveTable::Order LiveTable::pickedAnew(const QString &before)
{
    if (!RowFilter::isPlain(m_filter)) {
        m_wider.clear();
    } else if (!before.isEmpty() && m_filter.startsWith(before)) {
        if (m_wider.size() == kMostWider)
            m_wider.erase(m_wider.begin());
        m_wider.push_back({before, m_order});
        return picked(m_order);
    }
    while (!m_wider.empty() && !m_filter.startsWith(m_wider.back().filter))
        m_wider.pop_back();
    if (m_wider.empty())
        return picked(m_sorted);
    if (m_wider.back().filter != m_filter)
        return picked(m_wider.back().order);
    Order order = std::move(m_wider.back().order);
    m_wider.pop_back();
    return order;
}

void LiveTable::take(Order order)
{
    m_order = std::move(order);
    m_rowOfSlot.assign(size_t(slotCount()), -1);
    for (size_t row = 0; row < m_order.size(); ++row)
        m_rowOfSlot[size_t(m_order[row])] = int(row);
}

/// Another choice or order of the rows, told as "the last rows come or go, and every row is
/// another": a view then keeps the items that it has made, where a reset makes it throw them all
/// away.
void LiveTable::retell(Order order)
{
    const int before = count();
    const int after = int(order.size());
    if (after < before)
        beginRemoveRows({}, after, before - 1);
    else if (after > before)
        beginInsertRows({}, before, after - 1);
    take(std::move(order));
    const bool isSelectionChanged = updateShownSelection();
    if (after < before)
        endRemoveRows();
    else if (after > before)
        endInsertRows();
    if (const int same = qMin(before, after); same > 0)
        Q_EMIT dataChanged(index(0), index(same - 1));
    if (isSelectionChanged)
        Q_EMIT selectionChanged();
    Q_EMIT rebuilt();
}

void LiveTable::setFilter(const QString &filter)
{
    if (m_filter == filter)
        return;
    flush();
    applyFilter(std::exchange(m_filter, filter));
    Q_EMIT filterChanged();
}

void LiveTable::refilter()
{
    flush();
    m_wider.clear();
    applyFilter({});
}

void LiveTable::applyFilter(const QString &before)
{
    settle();
    auto parsed = RowFilter::parse(m_filter);
    m_filterError = parsed ? QString() : parsed.error().message;
    m_rowFilter = parsed ? std::move(*parsed) : RowFilter();
    m_fieldSources.clear();
    retell(pickedAnew(before));
    Q_EMIT countChanged();
    Q_EMIT currentChanged();
}

void LiveTable::sortBy(int column, bool descending)
{
    if (m_sortColumn == column && m_sortDescending == descending)
        return;
    flush();
    settle();
    m_wider.clear();
    m_sortColumn = column;
    m_sortDescending = descending;
    sortSlots(m_sorted, column, descending);
    retell(picked(m_sorted));
    Q_EMIT sortChanged();
    Q_EMIT currentChanged();
}

void LiveTable::setCurrentKey(const QString &key)
{
    if (m_currentKey == key)
        return;
    m_currentKey = key;
    Q_EMIT currentChanged();
}

int LiveTable::currentRow() const
{
    return m_currentKey.isEmpty() ? -1 : rowOf(m_currentKey);
}

QStringList LiveTable::currentCells() const
{
    const Slot slot = slotOf(m_currentKey);
    return slot < 0 ? QStringList() : cells(slot);
}

int LiveTable::currentTone() const
{
    const Slot slot = slotOf(m_currentKey);
    return slot < 0 ? int(Tone::Neutral) : int(tone(slot));
}

QString LiveTable::keyAt(int row) const
{
    return row >= 0 && row < count() ? keyOf(m_order[size_t(row)]) : QString();
}

int LiveTable::rowOf(const QString &key) const
{
    const Slot slot = slotOf(key);
    return slot >= 0 && size_t(slot) < m_rowOfSlot.size() ? m_rowOfSlot[size_t(slot)] : -1;
}

QString LiveTable::cellAt(int row, int column) const
{
    return row >= 0 && row < count() ? cells(m_order[size_t(row)]).value(column) : QString();
}

int LiveTable::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : count();
}

QVariant LiveTable::data(const QModelIndex &index, int role) const
{
    if (!index.isValid() || index.row() >= count())
        return {};
    const Slot slot = m_order[size_t(index.row())];
    switch (role) {
    case KeyRole:
    case Qt::DisplayRole:
        return keyOf(slot);
    case CellsRole:
        return cells(slot);
    case ToneRole:
        return int(tone(slot));
    case SelectedRole:
        return m_selection.contains(slot);
    default:
        return {};
    }
}

QHash<int, QByteArray> LiveTable::roleNames() const
{
    return {{KeyRole, "key"}, {CellsRole, "cells"}, {ToneRole, "tone"}, {SelectedRole, "selected"}};
}

} // namespace qd::models
