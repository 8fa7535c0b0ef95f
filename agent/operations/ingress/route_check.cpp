// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/route_check.h"

#include "agent/kube/core/closed_ports.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/operations/ingress/port_closer.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/protocol/health/problems.h"

namespace qd::ingress {
namespace {

/// A node that is well has loaded a table by then. After that, it is asked less often.
constexpr qint64 kLoadGraceMs = 10'000;
constexpr int kEagerConfirmMs = 100;
constexpr int kPatientConfirmMs = 2'000;
constexpr qsizetype kMaxProbedPods = 4;

/// Without the rejected ones.
QList<IngressRoute> rowsOfIngresses(QList<IngressRoute> rows, const QString &ns, QStringList names)
{
    for (QString &name : names)
        name.prepend("ingress/" + ns + u'/');
    rows.removeIf([&names](const IngressRoute &row) {
        return !names.contains(row.source) || row.state == IngressRoute::State::Rejected;
    });
    return rows;
}

/// Some of them, as "IP:PORT". It does not read the endpoints, which lag behind a changed Service.
Result<QStringList> readyPodsOf(const kube::State &state, const kube::Key &key, const QString &port)
{
    const kube::ObjectPtr service = state.find(key);
    const auto selector = service ? kube::podSelectorOf(service->json) : std::nullopt;
    if (!selector)
        return QStringList();
    const QList<QJsonObject> ports = kube::objectsAt(service->json, "spec.ports");
    const auto named = std::ranges::find_if(ports, [&port](const QJsonObject &each) {
        return each["name"] == port || each["port"] == port.toInt();
    });
    QD_TRY(require(named != ports.end(), "The Service " + key.name + " lacks the port " + port));

    QStringList servers;
    for (const kube::ObjectPtr &pod : state.inNamespace(kube::Kind::Pod, key.ns)) {
        if (servers.size() == kMaxProbedPods || pod->deleting || !selector->matches(pod->labels) ||
            !kube::isPodReady(pod->json))
            continue;
        const int number = kube::targetPortIn(pod->json, *named);
        QD_TRY(require(
            number != 0, "The pod " + pod->key.name + " lacks the port " +
                             kube::stringAt(*named, "targetPort")));
        servers += kube::stringAt(pod->json, "status.podIP") + u':' + QString::number(number);
    }
    return servers;
}

} // namespace

RouteCheck::RouteCheck(const operations::Context &context, Controller &controller, NodeProxy &proxy)
    : m_context(context)
    , m_nodes(context.agent)
    , m_controller(controller)
    , m_proxy(proxy)
    , m_confirmer(
          context.runtime, {.name = "ingress confirmations",
                            .records = {&controller.storedUnconfirmed()},
                            .termEnded = [this] { m_waitsSinceMs.clear(); },
                            .step = std::bind_front(&RouteCheck::decide, this)})
{
}

void RouteCheck::decide(operations::Step &step)
{
    const QStringList nodes = m_controller.storedUnconfirmed().all().value({}).hosts.keys();
    const QMap<QString, qint64> known = std::exchange(m_waitsSinceMs, {});
    for (const QString &node : nodes) {
        const qint64 sinceMs = m_waitsSinceMs[node] = known.value(node, step.monotonicMs);
        step.repeatIn(
            step.monotonicMs - sinceMs < kLoadGraceMs ? kEagerConfirmMs : kPatientConfirmMs);
    }
    if (!nodes.isEmpty())
        step.act({}, confirm());
}

/// A later table changes the record's revision, so this write cannot settle that one.
Task<> RouteCheck::confirm()
{
    const operations::Records<Unconfirmed> &stored = m_controller.storedUnconfirmed();
    const quint64 index = stored.indexOf();
    QD_CO_TRY_ASSIGN(before, stored.get());
    QD_CO_TRY_ASSIGN(gathered, co_await m_proxy.gather());
    Unconfirmed left = *before;
    for (const IngressNode &row : gathered->rows) {
        if (!row.stale && row.revision == left.revision)
            left.hosts.remove(row.node);
    }
    if (left.hosts == before->hosts)
        co_return {};
    const store::WriteRequest write =
        left.hosts.isEmpty() ? store::deleteRequest(kUnconfirmedKey)
                             : store::putRequest(kUnconfirmedKey, kFormat.encode(left));
    co_return co_await operations::commit(m_context.agent.store, store::ifUnchanged(write, index));
}

Result<void> RouteCheck::checkProtected(const deploy::RouteQuery &query) const
{
    const kube::State &state = m_context.kubernetes.state();
    const bool isMigrated = kube::upgradeHistoryOf(state).isMigrated();
    for (const kube::ObjectPtr &service : state.inNamespace(kube::Kind::Service, query.ns)) {
        if (const QStringList open =
                isMigrated ? QStringList() : kube::portsToClose(state, service->json);
            !open.isEmpty())
            return invalid(
                "Port " + open.join(", ") +
                " stays open until the cluster's upgrade has ended; see qdctl cluster health. "
                "To close it now, stop publishing it");
        if (hasOutdatedClosedPorts(state, *service))
            return invalid("The ports of the Service " + service->key.name + " are not closed yet");
    }

    const QList<IngressRoute> own =
        rowsOfIngresses(m_controller.rows(), query.ns, query.restricted);
    QD_TRY_ASSIGN(unconfirmed, m_controller.unconfirmed());
    QStringList faults;
    for (const QString &node : unconfirmed->hosts.keys()) {
        QStringList open = unconfirmed->openHosts(node, m_controller.table());
        open.removeIf([&own](const QString &host) {
            return std::ranges::count(own, host, &IngressRoute::host) == 0;
        });
        if (!open.isEmpty())
            faults += m_nodes.nameOf(node) + " may still serve " + open.join(", ") +
                      " without its current restrictions";
    }
    return require(
        faults.isEmpty(), faults.join("; ") + ". The change stays, and a node gets it as soon as "
                                              "it can; see qdctl ingress status");
}

/// Only a refusal counts, because a network policy may admit the ingress's nodes and not this one.
Task<> RouteCheck::probe(QString ns, IngressRoute route)
{
    const kube::Key service{kube::Kind::Service, ns, route.backend.section(u':', 0, 0)};
    const auto servers =
        readyPodsOf(m_context.kubernetes.state(), service, route.backend.section(u':', 1));
    if (!servers)
        co_return fail(servers.error().during(route.host));
    // The deployment has judged the pods. A stopped service has none, and neither has a redirect.
    if (servers->isEmpty())
        co_return {};
    for (const QString &server : *servers) {
        const auto refuses = co_await knock(server);
        if (!refuses.value_or(false))
            co_return {};
    }
    co_return invalid(
        "Nothing accepts connections at port " + servers->first().section(u':', 1) + ", to which " +
        route.host + " leads. Name the port on which the service listens");
}

Task<deploy::RouteFaults> RouteCheck::faultsOf(deploy::RouteQuery query)
{
    deploy::RouteFaults faults;
    const auto current = co_await m_controller.catchUp();
    const auto isProtected = current.and_then([&] { return checkProtected(query); });
    if (!isProtected && !query.restricted.isEmpty())
        faults.unprotected = isProtected.error().text();

    const QList<IngressRoute> rows = rowsOfIngresses(m_controller.rows(), query.ns, query.probed);
    for (const IngressRoute &row : rows) {
        if (const auto probed = co_await probe(query.ns, row); !probed) {
            faults.refused = probed.error().text();
            break;
        }
    }
    co_return faults;
}

QList<HealthProblem> RouteCheck::problems() const
{
    QList<HealthProblem> found;
    const Unconfirmed stored = m_controller.storedUnconfirmed().all().value({});
    for (const auto &[node, sinceMs] : m_waitsSinceMs.asKeyValueRange()) {
        const QStringList open = stored.openHosts(node, m_controller.table());
        if (!open.isEmpty() && m_context.kubernetes.clock.monotonicMs() - sinceMs >= kLoadGraceMs)
            found << health::problemOf(
                "ingress.open", HealthProblem::Severity::Error, {node, m_nodes.nameOf(node)},
                "It has not confirmed the current restrictions of " + open.join(", "));
    }
    return found;
}

} // namespace qd::ingress
