// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/staleness.h"
#include "console/client/session/client.h"
#include "row_filter.h"
#include "shared/base/single_shot_timer.h"
#include "words.h"

#include <QAbstractListModel>
#include <QSet>
#include <memory>
#include <qqmlregistration.h>
#include <vector>

namespace qd::models {

/// A live collection as rows of a table: filtered and sorted by an index vector of its own, changes
/// batched to one round a frame (anchors-console.md 4.2). LiveTableModel<Gadget> holds the rows.
///
/// Storage rows ("slots") never move; m_order lists the slots that are shown, in order. A filter
/// only picks from m_sorted, so that a key costs no sorting.
class LiveTable : public QAbstractListModel {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int count READ count NOTIFY countChanged)
    Q_PROPERTY(int total READ total NOTIFY countChanged)
    Q_PROPERTY(QString filter READ filter WRITE setFilter NOTIFY filterChanged)
    Q_PROPERTY(QString filterError READ filterError NOTIFY countChanged)
    Q_PROPERTY(int selectedCount READ selectedCount NOTIFY selectionChanged)
    Q_PROPERTY(int sortColumn READ sortColumn NOTIFY sortChanged)
    Q_PROPERTY(bool sortDescending READ sortDescending NOTIFY sortChanged)
    Q_PROPERTY(Phase phase READ phase NOTIFY phaseChanged)
    Q_PROPERTY(QString errorText READ errorText NOTIFY phaseChanged)
    Q_PROPERTY(QString currentKey READ currentKey WRITE setCurrentKey NOTIFY currentChanged)
    Q_PROPERTY(int currentRow READ currentRow NOTIFY currentChanged)
    Q_PROPERTY(QVariantMap current READ current NOTIFY currentChanged)
    Q_PROPERTY(QStringList currentCells READ currentCells NOTIFY currentChanged)
    Q_PROPERTY(int currentTone READ currentTone NOTIFY currentChanged)
    Q_PROPERTY(QString currentAge READ currentAge NOTIFY currentChanged)
    Q_PROPERTY(bool hasStaleRows READ hasStaleRows NOTIFY hasStaleRowsChanged)
    Q_PROPERTY(int ageColumn READ ageColumn CONSTANT)

public:
    enum Phase { Idle, Loading, Ready, Failed };
    Q_ENUM(Phase)
    enum Role { KeyRole = Qt::UserRole, CellsRole, ToneRole, SelectedRole };

    explicit LiveTable(QObject *parent = nullptr);
    ~LiveTable() override;

    int count() const { return int(m_order.size()); }
    int total() const { return m_alive; }
    /// In the language of RowFilter.
    QString filter() const { return m_filter; }
    void setFilter(const QString &filter);
    /// Why the filter cannot be applied. No row is shown then.
    QString filterError() const { return m_filterError; }
    /// Makes column titles ({title: column}) usable as fields in filters. The QML files around
    /// `view` give the translation contexts, so that the English titles work in every language.
    Q_INVOKABLE void setColumnTitles(const QVariantMap &columns, QObject *view);
    /// For columns whose meaning has changed.
    void forgetColumnTitles(int firstColumn);
    /// What a filter can use as a field: column titles, labels and the record's fields.
    Q_INVOKABLE QStringList fieldNames() const;
    /// The values of a field in a sample of the rows, most frequent first.
    Q_INVOKABLE QStringList commonValues(const QString &field) const;
    int sortColumn() const { return m_sortColumn; }
    bool sortDescending() const { return m_sortDescending; }
    Phase phase() const { return m_phase; }
    QString errorText() const { return m_errorText; }

    /// The row that a detail pane shows. It stays current by key when rows come, go and move, also
    /// while the filter hides it (then currentRow is -1).
    QString currentKey() const { return m_currentKey; }
    void setCurrentKey(const QString &key);
    int currentRow() const;
    virtual QVariantMap current() const { return record(m_currentKey); }
    QStringList currentCells() const;
    int currentTone() const;
    /// "last known 12 s ago" if the current row is stale; otherwise empty.
    QString currentAge() const;

    /// A row as plain values: enums by name, dates in ms. Empty if there is no such row.
    Q_INVOKABLE QVariantMap record(const QString &key) const;
    Q_INVOKABLE QStringList cellsOf(const QString &key) const;

    /// The selection follows its rows as they move. A row that the filter hides stays selected, but
    /// is neither counted nor listed.
    int selectedCount() const { return int(m_shownSelection.size()); }
    Q_INVOKABLE QStringList selectedKeys() const;
    Q_INVOKABLE bool isSelected(int row) const;
    /// Both rows are included, and may be in either order.
    Q_INVOKABLE void select(int firstRow, int lastRow, bool selected);
    Q_INVOKABLE void clearSelection();

    /// A stale row is never Tone::Good, and has one more cell, at ageColumn(), with its age.
    void setStaleness(const session::Staleness &staleness);
    bool hasStaleRows() const { return m_hasStaleRows; }
    virtual int ageColumn() const = 0;

    Q_INVOKABLE void sortBy(int column, bool descending);
    Q_INVOKABLE QString keyAt(int row) const;
    Q_INVOKABLE int rowOf(const QString &key) const;
    Q_INVOKABLE QString cellAt(int row, int column) const;
    /// Keys of at most `limit` rows that match the filter `words`, shown or not, unordered.
    Q_INVOKABLE QStringList matching(const QString &words, int limit) const;

    /// Shows this collection from now on; null forgets everything.
    void attach(std::unique_ptr<session::Subscription> source);
    /// Takes what has been collected for this frame at once; for tests and the frame timer.
    void flush();

    int rowCount(const QModelIndex &parent = {}) const override;
    QVariant data(const QModelIndex &index, int role) const override;
    QHash<int, QByteArray> roleNames() const override;

Q_SIGNALS:
    void countChanged();
    void filterChanged();
    void sortChanged();
    void phaseChanged();
    void currentChanged();
    void selectionChanged();
    void hasStaleRowsChanged();
    /// Which rows are shown, or their order, is another.
    void rebuilt();
    /// New content has been applied (once a batch).
    void applied();

protected:
    using Slot = qint32;
    using Order = std::vector<Slot>;
    struct Put {
        Slot slot = -1;
        bool added = false;
        bool sortFieldChanged = false;
        bool ok = false;
    };

    /// Each slot occurs at most once.
    struct Staged {
        std::vector<Put> stored;
        Order removed; ///< not dropped yet
    };

    /// For a subclass that collects its own changes. Each frame and each reset calls takeStaged(),
    /// which stores them.
    void scheduleFrame() { m_frame.schedule(); }
    virtual Staged takeStaged(int /*sortColumn*/) { return {}; }

    const session::Staleness &staleness() const { return m_staleness; }
    /// A condition besides the filter for a row to be shown. Call refilter() when it changes.
    virtual bool admits(Slot) const { return true; }
    void refilter();
    /// Nothing if the row is current.
    virtual std::optional<qint64> age(Slot slot) const = 0;
    virtual void clearSlots() = 0;
    virtual void reserveSlots(qsizetype count) = 0;
    virtual Put put(const QCborMap &row, int sortColumn) = 0;
    virtual Put putEncoded(const QByteArray &row, int sortColumn) = 0;
    virtual void drop(Slot slot) = 0;
    virtual Slot slotCount() const = 0;
    virtual bool isAlive(Slot slot) const = 0;
    virtual Slot slotOf(const QString &key) const = 0;
    virtual QString keyOf(Slot slot) const = 0;
    /// The key of a row that has not been decoded yet.
    virtual QString pendingKey(const QCborMap &row) const = 0;
    virtual QStringList cells(Slot slot) const = 0;
    virtual QString cell(Slot slot, int column) const = 0;
    virtual const QMetaObject &recordType() const = 0;
    virtual const void *recordAt(Slot slot) const = 0;
    virtual Tone::Value tone(Slot slot) const = 0;
    virtual QByteArrayView haystack(Slot slot) const = 0;
    virtual void sortSlots(Order &order, int column, bool descending) const = 0;
    /// Brings [0, middle) and [middle, end), ordered each, into one order.
    virtual void mergeSlots(Order &order, size_t middle, int column, bool descending) const = 0;
    /// Where a slot belongs in an ordered list.
    virtual Order::const_iterator
    placeOf(const Order &order, Slot slot, int column, bool descending) const = 0;

private:
    struct Batch;
    struct FieldSource {
        int column = -1;
        int property = -1;
    };
    void takeReset(const QList<QCborMap> &rows);
    void takePage(const QByteArrayList &rows, bool isFirst, bool isLast);
    void beginSnapshot();
    void addToSnapshot(const Put &done);
    void endSnapshot();
    void queue(const QList<QCborMap> &rows, const QStringList &removedKeys);
    void setPhase(Phase phase, const QString &errorText = {});
    bool accepts(Slot slot, const RowFilter &filter) const;
    void applyFilter(const QString &before);
    FieldSource findField(const QString &name) const;
    std::optional<QStringList> fieldValues(Slot slot, const QString &name) const;
    /// True if it changed.
    bool updateShownSelection();
    void displace(Slot slot);
    void settle();
    Order picked(const Order &candidates);
    Order pickedAnew(const QString &before);
    void take(Order order);
    void retell(Order order);
    void removeShown(std::vector<int> rows);
    void insertShown(const std::vector<Slot> &slots_);
    void emitChanged(std::vector<int> rows);
    void applyFew(Batch &batch);
    Staged takePending();
    Batch batchOf(const Staged &changes);

    std::unique_ptr<session::Subscription> m_source;
    SingleShotTimer m_frame;
    QHash<QString, QCborMap> m_pendingRows;
    QStringList m_pendingOrder;
    QSet<QString> m_pendingRemoved;

    Order m_sorted;    ///< every slot in order, but for those that are displaced
    Order m_displaced; ///< slots whose place in m_sorted is no longer right
    std::vector<bool> m_isDisplaced;
    Order m_order; ///< of m_sorted, those that the filter lets through
    struct Shown {
        QString filter;
        Order order;
    };
    std::vector<Shown> m_wider;   ///< what filters showed of which this one is a longer form
    std::vector<int> m_rowOfSlot; ///< -1 = hidden
    RowFilter m_rowFilter;
    QString m_filterError;
    QVariantMap m_columnTitles;
    QByteArrayList m_titleContexts;
    mutable QHash<QString, FieldSource> m_fieldSources; ///< caches findField()
    QSet<Slot> m_selection;
    Order m_shownSelection;
    QStringList m_keysToReselect; ///< during a snapshot
    QString m_filter;
    int m_alive = 0;
    int m_sortColumn = 0;
    bool m_sortDescending = false;
    Phase m_phase = Idle;
    QString m_errorText;
    QString m_currentKey;
    session::Staleness m_staleness;
    bool m_hasStaleRows = false;
};

} // namespace qd::models
