// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_pictures.h"

#include "console/client/api/startup_plan.h"
#include "layered_layout.h"
#include "node_unit_models.h"
#include "shared/async/while_alive.h"

#include <QSet>

namespace qd::models {
namespace {

using session::Startup;
using session::StartupBar;
using session::UnitWeb;

/// Of a node with more units than that the picture is made of some.
constexpr qsizetype kMostRead = 5'000;
constexpr int kDeepest = 4;

int toneOfLinks(const UnitLinks *links)
{
    NodeUnit row;
    if (links) {
        row.activeState = links->activeState;
        row.loadState = links->loadState;
    }
    return int(toneOf(row));
}

int toneOfBar(const StartupBar &bar)
{
    NodeUnit row;
    row.activeState = bar.ended ? bar.activeState : QStringLiteral("activating");
    return int(toneOf(row));
}

QVariantMap lineOf(const QList<QPointF> &route, bool isStrong, bool isLit)
{
    QVariantList points;
    for (const QPointF &point : route)
        points << point.x() << point.y();
    return {
        {QStringLiteral("points"), points},
        {QStringLiteral("isStrong"), isStrong},
        {QStringLiteral("isLit"), isLit}};
}

} // namespace

UnitPictures::UnitPictures(NodeUnitsModel &units, QObject *parent)
    : QObject(parent)
    , m_units(units)
{
    connect(&m_units, &LiveTable::phaseChanged, this, &UnitPictures::unitsChanged);
}

void UnitPictures::setSource(session::Client *client, const QString &nodeId)
{
    ++m_round;
    m_isWanted = false;
    m_client = client;
    m_nodeId = nodeId;
    m_read.clear();
    m_unread.clear();
    m_web = UnitWeb();
    m_root.clear();
    setPhase(Idle);
    drawGraph();
    drawStartup();
}

void UnitPictures::setPhase(Phase phase, const QString &trouble)
{
    m_phase = phase;
    m_trouble = trouble;
    Q_EMIT phaseChanged();
}

void UnitPictures::setRoot(const QString &unit)
{
    if (m_root == unit)
        return;
    m_root = unit;
    drawGraph();
}

QString UnitPictures::goal() const
{
    return m_web.goal();
}

void UnitPictures::setDepth(int depth)
{
    const int wanted = qBound(1, depth, kDeepest);
    if (m_depth == wanted)
        return;
    m_depth = wanted;
    drawGraph();
}

void UnitPictures::load()
{
    if (!m_client || m_nodeId.isEmpty())
        return;
    ++m_round;
    m_isWanted = true;
    setPhase(Loading);
    unitsChanged();
}

/// Which units there are has to be known first.
void UnitPictures::unitsChanged()
{
    if (!m_isWanted)
        return;
    if (m_units.phase() == LiveTable::Ready)
        read();
    else if (m_units.phase() == LiveTable::Failed)
        setPhase(Failed, m_units.errorText());
    else if (m_phase != Loading)
        setPhase(Loading);
}

void UnitPictures::read()
{
    m_isWanted = false;
    m_read.clear();
    m_unread.clear();
    m_units.forEach([this](const NodeUnit &unit) {
        if (!unit.loadState.isEmpty() && m_unread.size() < kMostRead)
            m_unread.append(unit.name);
    });
    std::sort(m_unread.begin(), m_unread.end());
    if (m_phase != Loading)
        setPhase(Loading);
    readNext(++m_round);
}

void UnitPictures::readNext(quint64 round)
{
    const QStringList names = m_unread.mid(0, session::NodeUnitsApi::kMostLinks);
    m_unread = m_unread.mid(names.size());
    session::NodeUnitsApi(*m_client, m_nodeId)
        .links(names)
        .then(whileAlive(this, [this, round](const Result<QList<UnitLinks>> &found) {
            if (round != m_round)
                return;
            if (!found) {
                setPhase(Failed, found.error().text());
                return;
            }
            m_read += *found;
            if (!m_unread.isEmpty() && m_client) {
                readNext(round);
                return;
            }
            m_web = UnitWeb(m_read);
            setPhase(Ready);
            drawGraph();
            drawStartup();
        }));
}

void UnitPictures::drawGraph()
{
    m_boxes.clear();
    m_lines.clear();
    m_why.clear();
    m_left = 0;
    m_extent = {};
    if (m_root.isEmpty() || m_phase != Ready) {
        Q_EMIT graphChanged();
        return;
    }
    m_root = m_web.unitOf(m_root);
    QSet<QString> lit;
    const QList<UnitWeb::Tie> chain = m_web.chain(goal(), m_root);
    for (const UnitWeb::Tie &tie : chain) {
        lit << tie.from << tie.to;
        m_why.append(QVariantMap{
            {QStringLiteral("from"), tie.from},
            {QStringLiteral("kind"), tie.kind},
            {QStringLiteral("to"), tie.to},
            {QStringLiteral("tone"), toneOfLinks(m_web.find(tie.from))}});
    }
    UnitWeb::Reach reach;
    reach.down = m_depth;
    const UnitWeb::Part part = m_web.around(m_root, reach);
    m_left = part.left;
    QHash<QString, int> at;
    for (const QString &unit : part.units)
        at.insert(unit, int(at.size()));
    QList<GraphEdge> edges;
    for (const UnitWeb::Tie &tie : part.ties)
        edges.append({at.value(tie.from), at.value(tie.to)});
    const LayoutSpacing spacing;
    const GraphLayout layout = layOut(int(part.units.size()), edges, spacing);
    m_extent = layout.size;
    for (qsizetype i = 0; i < part.units.size(); ++i) {
        const QString &name = part.units.at(i);
        const UnitLinks *links = m_web.find(name);
        m_boxes.append(QVariantMap{
            {QStringLiteral("name"), name},
            {QStringLiteral("state"), links ? links->activeState : tr("not loaded")},
            {QStringLiteral("tone"), toneOfLinks(links)},
            {QStringLiteral("x"), layout.boxes.at(i).x()},
            {QStringLiteral("y"), layout.boxes.at(i).y()},
            {QStringLiteral("width"), spacing.boxWidth},
            {QStringLiteral("height"), spacing.boxHeight},
            {QStringLiteral("isRoot"), i == 0},
            {QStringLiteral("isLit"), lit.contains(name)}});
    }
    for (qsizetype i = 0; i < part.ties.size(); ++i)
        m_lines.append(lineOf(
            layout.routes.at(i), part.ties.at(i).isStrong(), chain.contains(part.ties.at(i))));
    Q_EMIT graphChanged();
}

void UnitPictures::drawStartup()
{
    m_bars.clear();
    m_startup.clear();
    const Startup startup = session::startupOf(m_read, goal());
    qint64 whole = 1;
    QHash<QString, int> at;
    for (const StartupBar &bar : startup.bars) {
        whole = qMax(whole, bar.beginUs + bar.tookUs);
        at.insert(bar.name, int(at.size()));
    }
    for (const StartupBar &bar : startup.bars)
        m_bars.append(QVariantMap{
            {QStringLiteral("name"), bar.name},
            {QStringLiteral("tone"), toneOfBar(bar)},
            {QStringLiteral("from"), double(bar.beginUs) / double(whole)},
            {QStringLiteral("to"), double(bar.beginUs + bar.tookUs) / double(whole)},
            {QStringLiteral("text"), bar.ended ? session::spanText(bar.tookUs) : tr("starting")},
            {QStringLiteral("begin"), session::spanText(bar.beginUs)},
            {QStringLiteral("waitedFor"), bar.waitedFor},
            {QStringLiteral("waitedText"), session::spanText(bar.waitedUs)},
            {QStringLiteral("before"), at.value(bar.waitedFor, -1)},
            {QStringLiteral("isCritical"), bar.critical},
            {QStringLiteral("isOver"), bar.ended}});
    if (!startup.bars.isEmpty())
        m_startup = {
            {QStringLiteral("goal"), startup.goal},
            {QStringLiteral("total"), session::spanText(startup.totalUs)},
            {QStringLiteral("wholeUs"), whole},
            {QStringLiteral("later"), startup.later},
            {QStringLiteral("critical"), startup.critical}};
    Q_EMIT startupChanged();
}

} // namespace qd::models
