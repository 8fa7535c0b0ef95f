// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/node_units_api.h"
#include "console/client/api/unit_web.h"

#include <QPointer>
#include <QSizeF>
#include <QVariantList>
#include <qqmlregistration.h>

namespace qd::models {

class NodeUnitsModel;

/// What is drawn of a node's units: the graph of what a unit pulls in and is pulled in by, why it
/// is here, and how the node came up. Read when it is asked for, and as it was then.
class UnitPictures : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(Phase phase READ phase NOTIFY phaseChanged)
    Q_PROPERTY(QString trouble READ trouble NOTIFY phaseChanged)
    Q_PROPERTY(QString root READ root WRITE setRoot NOTIFY graphChanged)
    Q_PROPERTY(QString goal READ goal NOTIFY graphChanged)
    Q_PROPERTY(int depth READ depth WRITE setDepth NOTIFY graphChanged)
    Q_PROPERTY(QVariantList boxes READ boxes NOTIFY graphChanged)
    Q_PROPERTY(QVariantList lines READ lines NOTIFY graphChanged)
    Q_PROPERTY(QSizeF extent READ extent NOTIFY graphChanged)
    Q_PROPERTY(int left READ left NOTIFY graphChanged)
    Q_PROPERTY(QVariantList why READ why NOTIFY graphChanged)
    Q_PROPERTY(QVariantList bars READ bars NOTIFY startupChanged)
    Q_PROPERTY(QVariantMap startup READ startup NOTIFY startupChanged)
public:
    enum Phase { Idle, Loading, Ready, Failed };
    Q_ENUM(Phase)
    /// `units` must outlive it.
    explicit UnitPictures(NodeUnitsModel &units, QObject *parent = nullptr);

    /// Which node's units; without a client none. Forgets what was read.
    void setSource(session::Client *client, const QString &nodeId);
    Phase phase() const { return m_phase; }
    QString trouble() const { return m_trouble; }
    QString root() const { return m_root; }
    void setRoot(const QString &unit);
    /// What the node starts for: the unit behind default.target.
    QString goal() const;
    /// Steps from the root to what it pulls in: 1 to 4.
    int depth() const { return m_depth; }
    void setDepth(int depth);
    /// {name, state, tone, x, y, width, height, isRoot, isLit} each.
    QVariantList boxes() const { return m_boxes; }
    /// {points: [x, y, x, y ...], isStrong, isLit} each.
    QVariantList lines() const { return m_lines; }
    QSizeF extent() const { return m_extent; }
    /// Units that belong to the picture and do not fit on it.
    int left() const { return m_left; }
    /// Why the root is here, from the goal on: {from, kind, to, tone} each.
    QVariantList why() const { return m_why; }
    /// {name, tone, from, to (fractions of the whole), text, waitedFor, waitedText, isCritical,
    /// isOver, before (the row of what was waited for, or -1)} each.
    QVariantList bars() const { return m_bars; }
    /// {goal, total (text), totalUs, later, critical: [name]}
    QVariantMap startup() const { return m_startup; }

    /// Reads all anew: as soon as the units of the table are there.
    Q_INVOKABLE void load();

Q_SIGNALS:
    void phaseChanged();
    void graphChanged();
    void startupChanged();

private:
    void unitsChanged();
    void read();
    void readNext(quint64 round);
    void setPhase(Phase phase, const QString &trouble = {});
    void drawGraph();
    void drawStartup();

    NodeUnitsModel &m_units;
    QPointer<session::Client> m_client;
    QString m_nodeId;
    Phase m_phase = Idle;
    QString m_trouble;
    quint64 m_round = 0;     ///< an answer to an older question does not count
    bool m_isWanted = false; ///< it is to be read once the units are there
    QStringList m_unread;
    QList<UnitLinks> m_read;
    session::UnitWeb m_web;
    QString m_root;
    int m_depth = 2;
    QVariantList m_boxes;
    QVariantList m_lines;
    QSizeF m_extent;
    int m_left = 0;
    QVariantList m_why;
    QVariantList m_bars;
    QVariantMap m_startup;
};

} // namespace qd::models
