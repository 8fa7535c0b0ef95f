// SPDX-License-Identifier: GPL-3.0-or-later
// The Compose commands that only read the cluster.
#include "console/cli/commands/pods/compose_command.h"
#include "console/cli/commands/pods/pod_table.h"
#include "console/cli/commands/pods/service_logs.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_methods/applications.h"
#include "console/client/app_transfers/selection.h"
#include "console/client/session/node_addresses.h"
#include "shared/base/host_port.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/protocol/application/workloads.h"

namespace qd::cli {
namespace {

/// `fields` are also the headings. With --quiet, only the first is printed.
void printComposeRows(Invocation &run, const QStringList &fields, const QList<QStringList> &rows)
{
    Table table(fields.join(u' ').toUpper().split(u' '));
    QJsonArray items;
    for (const QStringList &row : rows) {
        QJsonObject item;
        QList<Cell> cells;
        for (qsizetype i = 0; i < fields.size(); ++i) {
            item[fields[i]] = row[i];
            cells += visible(row[i]);
        }
        items += item;
        table.add(cells);
    }
    if (run.json())
        run.out().json({{"items", items}});
    else if (run.values().has("quiet"))
        table.printFirstColumn(run.out());
    else
        table.print(run.out());
}

Task<> composePs(Invocation *run, compose::Project project)
{
    const Values &values = run->values();
    QD_CO_TRY_ASSIGN(deployed, co_await readDeployedServices(run, project));
    QList<QJsonObject> rows = deployed->pods;
    if (run->json()) {
        QJsonArray items;
        std::copy(rows.cbegin(), rows.cend(), std::back_inserter(items));
        run->out().json({{"revision", deployed->revision}, {"items", items}});
        co_return {};
    }
    if (values.has("quiet") || values.has("services")) { // scripts ask so what is running
        QStringList names;
        for (const QJsonObject &pod : std::as_const(rows)) {
            const QString service = project::serviceOf(pod);
            if (values.has("all") || (!kube::isPodTerminal(pod) && !kube::isOneOff(pod)))
                names += values.has("services") ? service : kube::stringAt(pod, "metadata.name");
        }
        if (values.has("all") && values.has("services"))
            names = deployed->workloads.keys();
        names.removeDuplicates();
        for (const QString &name : std::as_const(names))
            run->out().line(name);
        co_return {};
    }
    for (const QJsonObject &workload : deployed->workloads) {
        if (values.has("all") && applications::isStopped(workload))
            rows += QJsonObject{
                {"metadata", workload["metadata"]}, {"status", QJsonObject{{"phase", "Stopped"}}}};
    }
    printPods(*run, rows);
    co_return {};
}

Task<> composeLogs(Invocation *run, compose::Project project)
{
    return printComposeLogs(run, std::move(project), namedServices(*run), run->values());
}

Task<> composeImages(Invocation *run, compose::Project project)
{
    QD_CO_TRY_ASSIGN(deployed, co_await readDeployedServices(run, project));
    QList<QStringList> rows;
    for (const auto &[name, workload] : deployed->workloads.asKeyValueRange()) {
        const QString image = kube::stringAt(applications::mainContainerOf(workload), "image");
        const QString pin = kube::imagePinsOf(deploy::podOf(workload)).value(image).toString();
        rows += QStringList{shortId(pin), name, image};
    }
    printComposeRows(*run, {"id", "service", "image"}, rows);
    co_return {};
}

Task<> composeVolumes(Invocation *run, compose::Project project)
{
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const kubeclient::Query query{project.ns, compose::kProjectLabel + u'=' + project.name};
    QD_CO_TRY_ASSIGN(claims, co_await client.list(deploy::claimResource(), query));
    QList<QStringList> rows;
    for (const QJsonObject &claim : claims->items)
        rows += QStringList{
            kube::stringAt(claim, "metadata.name"), kube::stringAt(claim, "status.phase")};
    printComposeRows(*run, {"name", "state"}, rows);
    co_return {};
}

Task<> composeList(Invocation *run, compose::Project)
{
    auto listing = applications::kList({run->client()}, {run->values().text("namespace")});
    QD_CO_TRY_ASSIGN(reply, co_await listing);
    printWarnings(run->out(), kube::stringsAt(*reply, "warnings"));
    QList<QStringList> rows;
    for (const QJsonObject &app : kube::objectsAt(*reply, "items")) {
        const QString health = app["health"].toString();
        if (app["source"] == "compose" &&
            (run->values().has("all") || !matchesWhole(health, "idle|stopped")))
            rows += QStringList{app["name"].toString(), app["namespace"].toString(), health};
    }
    printComposeRows(*run, {"name", "namespace", "health"}, rows);
    co_return {};
}

/// Unlike Docker's 0.0.0.0, the address is one that a client can use.
Task<> composePort(Invocation *run, compose::Project project)
{
    const Values &values = run->values();
    const QString service = namedServices(*run).first();
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    const kubeclient::Query query{project.ns, compose::kServiceLabel + u'=' + service};
    QD_CO_TRY_ASSIGN(names, co_await project::runningPods(client, project.ns, service, 1));
    QD_CO_TRY_ASSIGN(
        pod, co_await client.get(kube::resourceOf(kube::Kind::Pod), project.ns, names->first()));
    QD_CO_TRY_ASSIGN(published, co_await client.list(kube::resourceOf(kube::Kind::Service), query));
    const auto book = co_await session::readAddressBook(run->client());
    QStringList found;
    const auto add = [&](const QJsonObject &port, const char *inner, const char *outer,
                         QString host) {
        if (host.isEmpty())
            host = kube::stringAt(*pod, "status.hostIP");
        if (book) // a confined user cannot read it
            host = session::reachableHost(*book, {host});
        if (port[inner].toInt() == values.number("PORT", 0) && port.contains(outer) &&
            (port["protocol"] == "UDP") == (values.text("protocol") == u"udp"))
            found += formatHostPort(host, quint16(port[outer].toInt()));
    };
    for (const QJsonObject &each : published->items) {
        const QString host =
            kube::stringAt(kube::objectsAt(each, "status.loadBalancer.ingress").value(0), "ip");
        for (const QJsonObject &port : kube::unclosedPortsOf(each))
            add(port, "targetPort", host.isEmpty() ? "nodePort" : "port", host);
    }
    for (const QJsonObject &container : deploy::containersOf(*pod)) {
        for (const QJsonObject &port : kube::objectsAt(container, "ports"))
            add(port, "containerPort", "hostPort", port["hostIP"].toString());
    }
    if (found.isEmpty())
        co_return fail(code::notFound, service + " does not publish port " + values.text("PORT"));
    run->out().line(found.first());
    co_return {};
}

Task<> composeVersion(Invocation *run, compose::Project)
{
    run->succeed(
        {{"version", QD_VERSION}},
        run->values().has("short") ? QD_VERSION : "qdctl compose version " QD_VERSION);
    co_return {};
}

} // namespace

Task<>
printComposeLogs(Invocation *run, compose::Project project, QStringList names, Values options)
{
    QD_CO_TRY_ASSIGN(deployed, co_await readDeployedServices(run, project, names));
    LoggedServices services;
    for (const QString &name : deployed->workloads.keys() + names)
        services.insert(name, {});
    for (const QJsonObject &pod : deployed->pods)
        services[kube::workloadNameOf(pod)] += LoggedPod{
            kube::stringAt(pod, "metadata.name"),
            kube::stringAt(kube::objectsAt(pod, "spec.containers").value(0), "name"),
            kube::summarizePod(pod).status};
    if (services.isEmpty())
        co_return fail(code::notFound, "No matching pods in the project " + project.name);
    co_return co_await printServiceLogs(run, project.ns, services, options);
}

QD_COMMAND(655)
QList<Applet> composeQueryApplets()
{
    const Option quiet{"quiet", {}, "print only the first column", u'q'};
    const Option all{"all", {}, "also list those that are stopped", u'a'};
    Applet ps = composeApplet(
        "ps", composePs, "List the pods of a project.",
        {all,
         {"quiet", {}, "print only the names of running pods", u'q'},
         {"services", {}, "print only the names of running services"}});
    Applet images = composeApplet("images", composeImages, "List the deployed images.", {quiet});
    Applet volumes = composeApplet("volumes", composeVolumes, "List a project's claims.", {quiet});
    Applet list = composeApplet("ls", composeList, "List the projects.", {all, quiet});
    Applet version = composeApplet(
        "version", composeVersion, "Print the version.", {{"short", {}, "print only the number"}});
    version.needsCluster = false;
    volumes.arguments = list.arguments = version.arguments = {};
    ps.json = images.json = volumes.json = list.json = version.json = true;
    Applet port = composeApplet(
        "port", composePort, "Print the address of a published port.",
        {{"protocol", "NAME", "default: tcp", {}, {"tcp", "udp"}}});
    port.arguments = {{"SERVICE", "the service"}, {"PORT", "the port in its container"}};
    port.examples = QStringList{"qdctl compose port web 80"};
    const Applet logs = composeApplet(
        "logs", composeLogs, "Print the logs of a project, also of crashed and replaced pods.",
        serviceLogOptions());
    return {ps, logs, images, volumes, port, list, version};
}

} // namespace qd::cli
