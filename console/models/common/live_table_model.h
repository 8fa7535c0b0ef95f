// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "live_table.h"
#include "search_texts.h"
#include "shared/base/log.h"
#include "shared/formats/codec/row_decoder.h"
#include "slot_index.h"

#include <array>

namespace qd::models {

/// A column of a table of G: its text, and how two rows compare by it (null = by the text).
template <class G>
struct Column {
    QString (*text)(const G &);
    int (*compare)(const G &, const G &) = nullptr;
    bool searched = true; ///< the filter looks at it
};

template <class T>
int compareValues(const T &a, const T &b)
{
    return a < b ? -1 : b < a ? 1 : 0;
}

/// Orders rows by a number or a time.
template <auto Field, class Row>
int compareBy(const Row &a, const Row &b)
{
    return compareValues(a.*Field, b.*Field);
}

template <auto Field, class Row>
QString fieldText(const Row &row)
{
    return row.*Field;
}

/// How long ago the time in `Field` was. Ascending order has the newest row first.
template <auto Field, class Row>
Column<Row> ageColumn()
{
    return {
        [](const Row &row) { return ageText(row.*Field, QDateTime::currentDateTimeUtc()); },
        [](const Row &a, const Row &b) { return compareBy<Field>(b, a); }, false};
}

/// A row that computes its key and its search text, so that the table holds neither. Its operator<
/// compares the keys.
template <class G>
concept PackedRow = requires(const G &row, std::string &text)
{
    row.key();
    row.appendSearchText(text);
};

/// Rows as plain structs, found by key. `key` is the gadget's key field and its name on the wire.
template <class G>
class LiveTableModel : public LiveTable {
public:
    LiveTableModel(
        QString G::*key, QLatin1String keyName, std::vector<Column<G>> columns, QObject *parent)
        : LiveTable(parent)
        , m_key(key)
        , m_keyName(keyName)
        , m_columns(std::move(columns))
    {
    }

    const G *find(const QString &key) const
    {
        const Slot slot = slotOf(key);
        return slot < 0 ? nullptr : &m_rows[size_t(slot)];
    }
    template <class Visit>
    void forEach(Visit visit) const
    {
        for (size_t slot = 0; slot < m_rows.size(); ++slot) {
            if (m_tones[slot] != kDead)
                visit(m_rows[slot]);
        }
    }
    int ageColumn() const override { return int(m_columns.size()); }
    bool isStale(const G &row) const { return ageOfRow(row).has_value(); }
    /// The row's tone, taking staleness into account.
    Tone::Value shownTone(const G &row) const
    {
        const Tone::Value tone = toneOfRow(row);
        return tone == Tone::Good && isStale(row) ? Tone::Neutral : tone;
    }

protected:
    virtual Tone::Value toneOfRow(const G &row) const = 0;
    /// The ID of the node that reports the row's state, if one does.
    virtual QString reporterOf(const G &) const { return {}; }
    std::optional<qint64> age(Slot slot) const override { return ageOfRow(m_rows[size_t(slot)]); }
    /// How many rows have this tone; kept up to date, costs nothing to ask.
    int countOf(Tone::Value tone) const { return m_counts[size_t(tone)]; }

    void clearSlots() override
    {
        m_rows.clear();
        m_tones.clear();
        m_counts = {};
        m_texts.clear();
        m_slots.clear();
        m_free.clear();
    }
    void reserveSlots(qsizetype count) override
    {
        m_rows.reserve(size_t(count));
        m_tones.reserve(size_t(count));
        m_texts.reserve(size_t(count));
    }
    Put put(const QCborMap &map, int sortColumn) override { return store(map, sortColumn); }
    Put putEncoded(const QByteArray &bytes, int sortColumn) override
    {
        return store(bytes, sortColumn);
    }
    Put putRow(G row, int sortColumn)
    {
        const QString key = keyOfRow(row);
        Put done{slotOf(key), false, false, true};
        if (done.slot < 0) {
            done.added = true;
            done.slot = takeSlot();
            m_slots.insert(hashOf(key), done.slot);
        } else {
            done.sortFieldChanged = compare(m_rows[size_t(done.slot)], row, sortColumn) != 0;
        }
        if constexpr (!PackedRow<G>)
            m_texts.set(size_t(done.slot), searchText(row));
        m_rows[size_t(done.slot)] = std::move(row);
        setTone(done.slot, toneOfRow(m_rows[size_t(done.slot)]));
        return done;
    }
    void drop(Slot slot) override
    {
        m_slots.remove(hashOf(keyOf(slot)), slot);
        m_rows[size_t(slot)] = G();
        if constexpr (!PackedRow<G>)
            m_texts.set(size_t(slot), {});
        setTone(slot, kDead);
        m_free.push_back(slot);
    }
    Slot slotCount() const override { return Slot(m_rows.size()); }
    bool isAlive(Slot slot) const override { return m_tones[size_t(slot)] != kDead; }
    Slot slotOf(const QString &key) const override
    {
        return m_slots.find(hashOf(key), [&](Slot slot) { return keyOf(slot) == key; });
    }
    QString keyOf(Slot slot) const override { return keyOfRow(m_rows[size_t(slot)]); }
    QString pendingKey(const QCborMap &row) const override
    {
        return row.value(m_keyName).toString();
    }
    QStringList cells(Slot slot) const override
    {
        QStringList out;
        out.reserve(qsizetype(m_columns.size()));
        for (const Column<G> &column : m_columns)
            out.append(column.text(m_rows[size_t(slot)]));
        if (const auto seconds = age(slot))
            out.append(session::lastKnownText(*seconds));
        return out;
    }
    QString cell(Slot slot, int column) const override
    {
        return m_columns[size_t(column)].text(m_rows[size_t(slot)]);
    }
    const QMetaObject &recordType() const override { return G::staticMetaObject; }
    const void *recordAt(Slot slot) const override { return &m_rows[size_t(slot)]; }
    Tone::Value tone(Slot slot) const override { return shownTone(m_rows[size_t(slot)]); }
    /// Valid until the next call.
    QByteArrayView haystack(Slot slot) const override
    {
        if constexpr (PackedRow<G>) {
            m_packedText.clear();
            m_rows[size_t(slot)].appendSearchText(m_packedText);
            return m_packedText;
        } else {
            return m_texts.at(size_t(slot));
        }
    }

    void sortSlots(Order &order, int column, bool descending) const override
    {
        const auto less = [this, column, descending](Slot a, Slot b) {
            return before(a, b, column, descending);
        };
        // Snapshots often arrive in order.
        if (!std::is_sorted(order.begin(), order.end(), less))
            std::sort(order.begin(), order.end(), less);
    }
    void mergeSlots(Order &order, size_t middle, int column, bool descending) const override
    {
        std::inplace_merge(
            order.begin(), order.begin() + qsizetype(middle), order.end(),
            [this, column, descending](Slot a, Slot b) {
                return before(a, b, column, descending);
            });
    }
    Order::const_iterator
    placeOf(const Order &order, Slot slot, int column, bool descending) const override
    {
        return std::lower_bound(
            order.cbegin(), order.cend(), slot, [this, column, descending](Slot a, Slot b) {
                return before(a, b, column, descending);
            });
    }

private:
    static constexpr qint8 kDead = -1;

    static size_t hashOf(const QString &key) { return qHash(key, QHashSeed::globalSeed()); }
    QString keyOfRow(const G &row) const
    {
        if constexpr (PackedRow<G>)
            return row.key();
        else
            return row.*m_key;
    }
    template <class Encoded>
    Put store(const Encoded &encoded, int sortColumn)
    {
        G row;
        if (const auto decoded = m_decoder.decode(&row, encoded); !decoded) {
            qCWarning(lcSession).noquote() << "A row is left out:" << decoded.error().text();
            return {};
        }
        return putRow(std::move(row), sortColumn);
    }
    std::optional<qint64> ageOfRow(const G &row) const
    {
        return staleness().isAny() ? staleness().ageOf(reporterOf(row)) : std::nullopt;
    }
    Slot takeSlot()
    {
        if (!m_free.empty()) {
            const Slot slot = m_free.back();
            m_free.pop_back();
            return slot;
        }
        m_rows.emplace_back();
        m_tones.push_back(kDead);
        return Slot(m_rows.size() - 1);
    }
    void setTone(Slot slot, int tone)
    {
        qint8 &held = m_tones[size_t(slot)];
        if (held != kDead)
            --m_counts[quint8(held)];
        held = qint8(tone);
        if (held != kDead)
            ++m_counts[quint8(held)];
    }
    QByteArray searchText(const G &row) const
    {
        QString text;
        text.reserve(256);
        for (const Column<G> &column : m_columns) {
            if (column.searched)
                text.append(column.text(row)).append(u'\n');
        }
        text.chop(1);
        return RowFilter::searchText(text);
    }
    int compare(const G &a, const G &b, int column) const
    {
        if (column < 0 || size_t(column) >= m_columns.size())
            return 0;
        const Column<G> &by = m_columns[size_t(column)];
        return by.compare ? by.compare(a, b) : by.text(a).compare(by.text(b), Qt::CaseInsensitive);
    }
    /// Equal rows stand by key, so that the order is the same every time.
    bool before(Slot a, Slot b, int column, bool descending) const
    {
        const G &left = m_rows[size_t(a)];
        const G &right = m_rows[size_t(b)];
        const int order = compare(left, right, column);
        if (order != 0)
            return descending ? order > 0 : order < 0;
        if constexpr (PackedRow<G>)
            return left < right;
        else
            return left.*m_key < right.*m_key;
    }

    QString G::*m_key;
    QLatin1String m_keyName;
    std::vector<Column<G>> m_columns;
    std::vector<G> m_rows;
    std::vector<qint8> m_tones; ///< kDead = the slot is free
    std::array<int, Tone::Bad + 1> m_counts{};
    codec::RowDecoder m_decoder{G::staticMetaObject};
    SearchTexts m_texts;
    mutable std::string m_packedText;
    SlotIndex m_slots;
    std::vector<Slot> m_free;
};

} // namespace qd::models

// The base class of a table with Q_OBJECT. moc cannot see through the template, which has no
// meta-object of its own.
#ifdef Q_MOC_RUN
#define QD_LIVE_TABLE(Row) qd::models::LiveTable
#else
#define QD_LIVE_TABLE(Row) LiveTableModel<Row>
#endif
