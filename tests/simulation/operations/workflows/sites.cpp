// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/sites.h"

#include "agent/operations/addresses/holder.h"
#include "agent/operations/ingress/haproxy.h"
#include "agent/operations/ingress/service.h"
#include "shared/base/invalid.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"

namespace qd::opsim {
namespace {

struct RunningProxy {
    int pid = 0;
    QString description;
    QByteArray data;
};
QHash<const Process *, RunningProxy> g_proxies; ///< by kernel

void loadProxy(const Files &files)
{
    const QString text = files.value("haproxy.cfg");
    RunningProxy &proxy = g_proxies[currentMachine().kernel];
    proxy = {proxy.pid + 1, text.section("description ", 1).section(u'\n', 0, 0)};
    for (const QString &name : files.keys().filter(".data"))
        proxy.data += files.value(name);
}

void checkTableOf(const Machine &machine, const store::StoreClient &replica)
{
    const QString directory = ingress::nodeDirectory(machine.id) + u'/';
    const auto stored = replica.getLocal({directory + "table"});
    if (!stored)
        return;
    const auto table = ingress::kFormat.decode<ingress::Table>(stored->node.value).value();
    for (const QString &digest : table.certificates) {
        if (isKeyNotFound(replica.getLocal({directory + digest})))
            violated(machine.name + " has a table without its certificates");
    }
    QMap<QString, QString> namespaces;
    for (const ingress::Route &route : table.routes) {
        if (namespaces.value(route.host, route.backend.ns) != route.backend.ns)
            violated(route.host + " has two namespaces");
        namespaces.insert(route.host, route.backend.ns);
    }
    if (!namespaces.isEmpty() && !replica.getLocal({ingress::kRoot + "/owners"}))
        violated("a host is served before its owner is stored");
}

} // namespace

const Agent &latestAgent()
{
    const auto progress = [](const Machine &machine) { return machine.agent->rawStore.applied(); };
    return *std::ranges::max_element(world().machines, {}, progress)->agent;
}

security::WebCertificate certificateFor(const QStringList &hosts)
{
    const QDateTime now = QDateTime::currentDateTimeUtc().addMSecs(-currentProcess().clockErrorMs);
    const security::Validity validity{now, now.addDays(90)};
    static const auto ca = security::Authority::create("A public CA", validity);
    return security::issueWebCertificate(ca.value(), hosts, validity).value();
}

Task<>
createTlsSecret(const QString &ns, const QString &name, const security::WebCertificate &content)
{
    const QString yaml = R"(
apiVersion: v1
kind: Secret
metadata: {namespace: %1, name: %2}
type: kubernetes.io/tls
data: {tls.crt: "%3", tls.key: "%4"}
)";
    return createObjects(
        yaml.arg(ns, name, content.chain.toBase64(), content.key.toBase64()).toUtf8());
}

Task<> createSite(const QString &ns, const QString &name, const QString &path)
{
    const QString yaml = R"(
apiVersion: v1
kind: Namespace
metadata: {name: %1}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {namespace: %1, name: %2}
spec:
  ingressClassName: quarterdeck
  tls: [{secretName: %2}]
  rules:
  - host: %2.test
    http:
      paths: [{path: %3, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]
)";
    return createObjects(yaml.arg(ns, name, path).toUtf8());
}

std::optional<QByteArray> servedOn(const Machine &machine)
{
    if (!machine.kernel->isAlive || !g_proxies.contains(machine.kernel))
        return {};
    return g_proxies.value(machine.kernel).data;
}

int nodesServing(const QByteArray &text)
{
    return int(std::ranges::count_if(world().machines, [&text](const Machine &machine) {
        return servedOn(machine) && servedOn(machine)->contains(text);
    }));
}

void SiteWorkflow::extend(Agent &agent)
{
    world().programs.insert(
        "haproxy", [](const os::Command &) { return os::Output{.exitCode = 0}; });
    agent.use(ingress::start);
}

void SiteWorkflow::check()
{
    const Agent &agent = latestAgent();
    if (std::exchange(m_checkedEntries, agent.rawStore.applied()) == agent.rawStore.applied())
        return;
    for (const Machine &machine : world().machines)
        checkTableOf(machine, agent.store);
}

} // namespace qd::opsim

namespace qd {

/// The sites have no endpoints, so only "show info" needs a response.
Task<QString> ingress::Haproxy::command(const QString &) const
{
    return fromCallback<QString>([](const auto &done) {
        const auto proxy = opsim::g_proxies.value(opsim::currentMachine().kernel);
        if (proxy.pid == 0)
            return done(fail(code::unreachable, "HAProxy is not running"));
        done(QStringLiteral("Pid: %1\ndescription: %2").arg(proxy.pid).arg(proxy.description));
    });
}

Task<QVariantList> ingress::Haproxy::callEngine(const char *method, const QVariantList &)
{
    return fromCallback<QVariantList>([this, name = QString(method)](const auto &done) {
        if (name == u"StopUnit")
            opsim::g_proxies.remove(opsim::currentMachine().kernel);
        else
            opsim::loadProxy(opsim::readTree(m_directory));
        Result<QVariantList> reply;
        if (!opsim::world().noteEffect(opsim::currentProcess(), name + " of HAProxy"))
            reply = fail(code::deadline, "No response");
        opsim::after(1, opsim::currentProcess(), [done, reply] { done(reply); });
    });
}

Task<> ingress::Haproxy::checkNode(QList<int>, bool) const
{
    co_return {};
}

Task<> addresses::connectLocally(quint16)
{
    co_return require(opsim::servedOn(opsim::currentMachine()).has_value(), "Connection refused");
}

} // namespace qd
