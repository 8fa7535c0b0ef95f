// SPDX-License-Identifier: GPL-3.0-or-later
#include "task_plan.h"

#include "console/client/api/cluster_api.h"
#include "console/client/api/consent.h"
#include "console/client/session/calls.h"
#include "shared/async/while_alive.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/model/pod_move.h"

#include <QMetaEnum>

namespace qd::models {
namespace {

using Kind = FleetTask::Kind;

Kind kindOf(const QString &word)
{
    return word == QLatin1String("drain")     ? Kind::Drain
           : word == QLatin1String("rollout") ? Kind::Rollout
                                              : Kind::Rebalance;
}

} // namespace

TaskPlan::TaskPlan(const NodesModel &nodes, QObject *parent)
    : QObject(parent)
    , m_nodes(nodes)
{
}

void TaskPlan::setClient(session::Client *client)
{
    m_client = client;
    m_plan = {};
    m_text.clear();
    ++m_question;
    setPhase(Idle);
}

void TaskPlan::setPhase(Phase phase, const QString &trouble)
{
    m_phase = phase;
    m_trouble = trouble;
    Q_EMIT changed();
}

QString TaskPlan::kind() const
{
    return QString::fromLatin1(QMetaEnum::fromType<Kind>().valueToKey(int(m_plan.kind))).toLower();
}

void TaskPlan::ask(const QString &kind, const QString &id, const QString &text)
{
    if (!m_client)
        return;
    m_plan = {};
    m_plan.kind = kindOf(kind);
    m_plan.id = m_plan.kind == Kind::Rebalance ? kRebalance : id;
    m_text = text;
    m_losses.clear();
    setPhase(Asking);
    const int question = ++m_question;
    session::ClusterApi(*m_client)
        .fleetPlan(m_plan.id, m_text)
        .then(whileAlive(this, [this, question](const Result<FleetTask> &plan) {
            if (question == m_question)
                take(plan);
        }));
}

void TaskPlan::take(const Result<FleetTask> &plan)
{
    if (!plan)
        return setPhase(Failed, plan.error().text());
    m_plan.moves = plan->moves;
    if (m_plan.kind != Kind::Drain)
        return setPhase(Known);

    const auto show = [this, question = m_question](const Result<session::Losses> &losses) {
        if (question != m_question)
            return;
        m_losses = losses.value_or(QStringList());
        losses ? setPhase(Known) : setPhase(Failed, losses.error().text());
    };
    session::lossesOf(*m_client, api::kNodeDrain.name, api::toMap(api::Drain{m_plan.id}))
        .spawn(m_client, whileAlive(this, show));
}

void TaskPlan::begin(int deadlineS, int atOnce, int pauseS, int canary)
{
    if (!m_client || m_phase != Known)
        return;
    setPhase(Beginning);
    const session::ClusterApi api(*m_client);
    // The user has confirmed a plan that names the pods that will be lost.
    const api::Drain drain{m_plan.id, deadlineS, atOnce, !podsNeedingForce(m_plan.moves).isEmpty()};
    auto asked =
        m_plan.kind == Kind::Drain ? session::call(*m_client, api::kNodeDrain, drain)
        : m_plan.kind == Kind::Rollout
            ? api.unitRollout(
                  m_plan.id, {.atOnce = atOnce, .pauseS = pauseS, .text = m_text, .canary = canary})
            : api.fleetRebalance();
    asked.then(whileAlive(this, [this, question = m_question](const Result<FleetTask> &task) {
        if (question != m_question)
            return;
        // What was planned stands still, and may be begun once more.
        setPhase(task ? Idle : Known, task ? QString() : task.error().text());
        if (task)
            Q_EMIT begun(m_plan.id);
    }));
}

QString TaskPlan::summary() const
{
    const auto blocked =
        std::count_if(m_plan.moves.begin(), m_plan.moves.end(), [](const UnitMove &move) {
            return move.state == UnitMove::State::Blocked && !isPodMove(move) &&
                   !isVolumeMove(move);
        });
    const auto pods = std::ranges::count_if(m_plan.moves, isPodMove);
    const qsizetype lost = podsNeedingForce(m_plan.moves).size();
    const auto volumes = std::ranges::count_if(m_plan.moves, isVolumeMove);
    const qsizetype others = m_plan.moves.size() - blocked - pods - volumes;
    if (isOfCopies())
        return tr("Nodes to update: %1").arg(others);
    if (m_plan.kind == Kind::Rollout)
        return tr("Instances to update: %1").arg(others);
    QStringList parts;
    if (lost > 0)
        parts.append(tr("Pods to delete: %1").arg(lost));
    if (pods > lost)
        parts.append(tr("Pods to evict: %1").arg(pods - lost));
    if (volumes > 0)
        parts.append(tr("Volumes to move: %1").arg(volumes));
    if (parts.isEmpty() || others + blocked > 0)
        parts.append(
            blocked > 0 ? tr("Units to move: %1. Cannot move: %2").arg(others).arg(blocked)
                        : tr("Units to move: %1").arg(others));
    return parts.join(QLatin1String(". "));
}

QVariantList TaskPlan::moves() const
{
    return movesOf(m_plan, m_nodes);
}

} // namespace qd::models
