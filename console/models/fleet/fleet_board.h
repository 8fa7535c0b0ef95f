// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_models.h"
#include "shared/base/single_shot_timer.h"

#include <array>

namespace qd::models {

/// The cluster's units as cards: one for each machine, or for each template. They are grouped anew
/// a moment after rows have changed, and only while somebody looks; what a card shows is made when
/// it comes into view, so that a view costs the same however many there are.
class FleetBoard : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(Grouping grouping READ grouping WRITE setGrouping NOTIFY chosen)
    Q_PROPERTY(QString filter READ filter WRITE setFilter NOTIFY chosen)
    Q_PROPERTY(QString currentKey READ currentKey WRITE setCurrentKey NOTIFY currentChanged)
    Q_PROPERTY(int batch READ batch NOTIFY changed)
    Q_PROPERTY(int count READ count NOTIFY changed)
    Q_PROPERTY(int shownUnits READ shownUnits NOTIFY changed)
public:
    enum Grouping { ByMachine, ByTemplate };
    Q_ENUM(Grouping)
    /// Waiting: units that are to be somewhere, and are nowhere. Everywhere: global ones.
    /// Single: units of no template.
    enum Kind { Waiting, Everywhere, Machine, Template, Single };
    Q_ENUM(Kind)

    /// Both must outlive it.
    FleetBoard(const NodesModel &nodes, const UnitsModel &units, QObject *parent = nullptr);

    Grouping grouping() const { return m_grouping; }
    void setGrouping(Grouping grouping);
    /// Words: a machine that has them all shows all its units, else those units that have them.
    QString filter() const { return m_filter; }
    void setFilter(const QString &filter);
    QString currentKey() const { return m_currentKey; }
    void setCurrentKey(const QString &key);
    /// Another number whenever a card is another one.
    int batch() const { return m_batch; }
    int count() const { return int(m_cards.size()); }
    int shownUnits() const;
    void setWatched(bool watched);

    /// kind, key, title, subtitle, state, tone, tags, note, units (name, label (short), place,
    /// state, tone; at most `most`, those that have failed first) and how many `more`; of a machine
    /// for how many seconds its `presence` lasts when it is renewed. Empty beyond the last one.
    Q_INVOKABLE QVariantMap cardAt(int place, int most) const;
    Q_INVOKABLE QString keyAt(int place) const;
    /// -1: it is not shown.
    Q_INVOKABLE int placeOf(const QString &key) const;
    /// Groups at once; for tests and the timer.
    void regroup();

Q_SIGNALS:
    void chosen();
    void changed();
    void currentChanged();

private:
    struct Card {
        Kind kind = Machine;
        QString key;
        QString title;
        QStringList units;
        std::array<int, Tone::Bad + 1> tones{};
    };
    using Cards = std::vector<Card>;
    void soon();
    void add(Card &card, const Unit &unit);
    Cards byMachine();
    Cards byTemplate();
    void pick(Cards &cards) const;
    QVariantList units(const Card &card, int most) const;
    QVariantMap face(const Card &card) const;
    QVariantMap machineFace(const Card &card) const;

    const NodesModel &m_nodes;
    const UnitsModel &m_units;
    Grouping m_grouping = ByMachine;
    QString m_filter;
    QString m_currentKey;
    bool m_watched = false;
    SingleShotTimer m_timer;
    Cards m_cards;
    size_t m_sum = 0; ///< of all that the cards show: most news of a machine is that it lives
    int m_batch = 0;
};

} // namespace qd::models
