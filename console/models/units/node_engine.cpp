// SPDX-License-Identifier: GPL-3.0-or-later
#include "node_engine.h"

#include "shared/async/while_alive.h"

namespace qd::models {
namespace {

/// Details are asked for the unit on which the choice rests, not for each that it passes.
constexpr int kRestMs = 120;
constexpr int kAgainMs = 1'500;

QString doneText(const QString &verb, const QString &unit, const session::UnitActed &acted)
{
    if (!acted.job.isEmpty())
        return NodeEngine::tr("%1: %2 requested").arg(unit, verb);
    if (verb == QLatin1String("enable") && acted.changes.isEmpty())
        return acted.hasInstall
                   ? NodeEngine::tr("%1 is already enabled").arg(unit)
                   : NodeEngine::tr("%1 has no [Install] section, so it cannot be enabled")
                         .arg(unit);
    return NodeEngine::tr("%1: %2 completed").arg(unit, verb);
}

} // namespace

NodeEngine::NodeEngine(NodesModel &nodes, QObject *parent)
    : QObject(parent)
    , m_nodes(nodes)
    , m_pictures(m_units)
    , m_detailsWanted([this] { readDetails(); }, kRestMs)
{
    connect(&m_nodes, &NodesModel::applied, this, &NodeEngine::nodesChanged);
    connect(&m_units, &NodeUnitsModel::currentChanged, this, &NodeEngine::currentChanged);
}

void NodeEngine::setClient(session::Client *client)
{
    m_client = client;
    m_log.setClient(client);
    if (!client)
        setNodeId({});
}

void NodeEngine::setNodeId(const QString &nodeId)
{
    if (nodeId == m_nodeId)
        return;
    m_nodeId = nodeId;
    m_wasReady = isNodeReady();
    m_units.attach(nullptr);
    m_units.setFilter({});
    m_jobs.attach(nullptr);
    clearDetails();
    m_log.setUnit({});
    m_log.setNode(nodeId);
    m_pictures.setSource(m_client, nodeId);
    m_activity.setSource(m_client, nodeId);
    attach();
    Q_EMIT nodeChanged();
}

void NodeEngine::attach()
{
    if (m_nodeId.isEmpty() || !m_client)
        return;
    const session::NodeUnitsApi api(*m_client, m_nodeId);
    auto units = api.watch(QStringLiteral("nodeUnits"));
    // Its agent may have been restarted: the others do not even notice.
    connect(units.get(), &session::Subscription::failed, this, [this](const Error &error) {
        const bool isAway = error.code == code::nodeUnreachable ||
                            error.code == code::unreachable || error.code == code::deadline;
        if (!isAway)
            return;
        QTimer::singleShot(kAgainMs, this, [this, node = m_nodeId] {
            if (m_nodeId == node && isNodeReady() && m_units.phase() == LiveTable::Failed)
                attach();
        });
    });
    m_units.attach(std::move(units));
    m_jobs.attach(api.watch(QStringLiteral("nodeJobs")));
}

QString NodeEngine::nodeName() const
{
    return shownName(m_nodes.nameOfNode(m_nodeId), m_nodeId);
}

bool NodeEngine::isNodeReady() const
{
    const Node *node = m_nodes.find(m_nodeId);
    return node && node->state == Node::State::Ready;
}

QVariantList NodeEngine::choices() const
{
    std::vector<const Node *> all;
    m_nodes.forEach([&all](const Node &node) {
        if (node.role != Node::Role::Proxy)
            all.push_back(&node);
    });
    std::sort(all.begin(), all.end(), [](const Node *a, const Node *b) {
        return std::pair(a->name, a->id) < std::pair(b->name, b->id);
    });
    QVariantList out;
    for (const Node *node : all)
        out.append(QVariantMap{
            {QStringLiteral("id"), node->id},
            {QStringLiteral("name"), m_nodes.nameOfNode(node->id)},
            {QStringLiteral("tone"),
             int(m_nodes.isStale(*node) ? Tone::Neutral : toneOf(node->state))}});
    return out;
}

/// A node that has come back is asked again when it had refused, or could not be reached.
void NodeEngine::nodesChanged()
{
    const bool ready = isNodeReady();
    const bool isBack = ready && !m_wasReady;
    const QVariantList now = choices();
    const bool isOther = ready != m_wasReady || now != m_choices;
    m_wasReady = ready;
    m_choices = now;
    if (isBack && m_units.phase() == LiveTable::Failed)
        attach();
    if (isBack && !m_activity.trouble().isEmpty())
        m_activity.setSource(m_client, m_nodeId);
    if (isOther)
        Q_EMIT nodeChanged();
}

void NodeEngine::clearDetails()
{
    ++m_round;
    m_shown.clear();
    m_properties.clear();
    m_processes.clear();
    m_detailsTrouble.clear();
    Q_EMIT detailsChanged();
}

void NodeEngine::currentChanged()
{
    const NodeUnit *unit = m_units.find(m_units.currentKey());
    if (!unit) {
        clearDetails();
        return;
    }
    const QString wanted =
        QStringList{
            unit->name, unit->activeState, unit->subState, unit->fileState, unit->invocationId}
            .join(u'\n');
    if (wanted == m_shown)
        return;
    if (m_shown.section(u'\n', 0, 0) != unit->name)
        clearDetails();
    m_shown = wanted;
    m_detailsWanted.start();
}

void NodeEngine::readDetails()
{
    const QString unit = m_units.currentKey();
    if (!m_client || unit.isEmpty() || m_nodeId.isEmpty())
        return;
    session::NodeUnitsApi(*m_client, m_nodeId)
        .status(unit)
        .then(whileAlive(
            this, [this, round = ++m_round](const Result<session::NodeUnitDetails> &details) {
                if (round != m_round)
                    return;
                m_properties.clear();
                m_processes.clear();
                m_detailsTrouble = details ? QString() : details.error().text();
                if (details) {
                    for (auto it = details->properties.begin(); it != details->properties.end();
                         ++it)
                        m_properties.insert(it.key(), it.value());
                    for (const NodeProcess &process : details->processes)
                        m_processes.append(QVariantMap{
                            {QStringLiteral("pid"), process.pid},
                            {QStringLiteral("command"), process.command}});
                }
                Q_EMIT detailsChanged();
            }));
}

void NodeEngine::act(const QString &verb, const QString &unit)
{
    if (!m_client || m_nodeId.isEmpty() || unit.isEmpty())
        return;
    session::NodeUnitsApi(*m_client, m_nodeId)
        .act(verb, unit, false)
        .then(whileAlive(this, [this, verb, unit](const Result<session::UnitActed> &acted) {
            if (acted)
                Q_EMIT done(doneText(verb, unit, *acted));
            else
                Q_EMIT failed(tr("%1: %2 failed").arg(unit, verb), acted.error().text());
        }));
}

void NodeEngine::kill(const QString &unit, const QString &signal, int pid)
{
    if (!m_client || m_nodeId.isEmpty() || unit.isEmpty())
        return;
    const QString whom = pid > 0 ? tr("process %1").arg(pid) : tr("all processes of %1").arg(unit);
    session::NodeUnitsApi(*m_client, m_nodeId)
        .kill(unit, signal, pid)
        .then(whileAlive(this, [this, signal, whom](const Result<void> &sent) {
            if (sent)
                Q_EMIT done(tr("Sent SIG%1 to %2").arg(signal, whom));
            else
                Q_EMIT failed(tr("Cannot signal %1").arg(whom), sent.error().text());
        }));
}

void NodeEngine::cancelJob(const QString &job)
{
    if (!m_client || m_nodeId.isEmpty())
        return;
    session::NodeUnitsApi(*m_client, m_nodeId)
        .cancel(job)
        .then(whileAlive(this, [this, job](const Result<void> &cancelled) {
            if (cancelled)
                Q_EMIT done(tr("Cancelled job %1").arg(job));
            else
                Q_EMIT failed(tr("Cannot cancel job %1").arg(job), cancelled.error().text());
        }));
}

} // namespace qd::models
