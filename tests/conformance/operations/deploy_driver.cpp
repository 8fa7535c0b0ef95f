// SPDX-License-Identifier: GPL-3.0-or-later
// Deploys with the client library, as the console does. Its argument is a JSON object with
// kubeconfig, ns, name, options, and an application or the number of a revision. It prints the
// plan, waits for a line of input, and prints each state of the deployment, all as lines of JSON.
#include "console/client/app_orders/deploy.h"
#include "console/client/app_orders/deployment.h"
#include "console/client/app_orders/sources.h"
#include "console/client/kube/kubeconfig.h"
#include "console/client/kube/open_context.h"

#include <QCoreApplication>

using namespace qd;

namespace {

struct CountingTransport final : kubeclient::Transport {
    std::unique_ptr<kubeclient::Stream> open(const kubeclient::Request &request) override
    {
        ++requests;
        return inner->open(request);
    }
    std::shared_ptr<Transport> inner;
    int requests = 0;
};

void print(const QJsonObject &line)
{
    puts(kube::toCompactJson(line).constData());
    fflush(stdout);
}

Task<deploy::Deployment> drive(QJsonObject task)
{
    co_await yield();
    const QString path = kube::stringAt(task, "kubeconfig");
    QD_CO_TRY_ASSIGN(config, kubeclient::Kubeconfig::read(path));
    const auto transport = std::make_shared<CountingTransport>();
    transport->inner = kubeclient::contextTransport(*config->find({})).value();
    const kubeclient::Client client(transport);
    deploy::Application app = deploy::applicationFrom(task);
    app.ns = kube::stringAt(task, "ns");
    app.name = kube::stringAt(task, "name");
    if (const int number = task[u"revision"].toInt()) {
        QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, app));
        app = std::ranges::find(*history, number, &deploy::Revision::number)->application;
    }
    const auto helm = app.source == u"helm"
                          ? kubeclient::contextClient({path, config->currentContext}, transport)
                          : nullptr;
    auto planning = helm ? deploy::planHelm(*helm, app) : deploy::plan(client, app);
    QD_CO_TRY_ASSIGN(plan, co_await planning);
    print({{"replaces", plan->replaces}, {"requests", transport->requests}});
    getchar();
    QD_CO_TRY_ASSIGN(
        options,
        api::fromCbor<deploy::Options>(QCborMap::fromJsonObject(kube::objectAt(task, "options"))));
    deploy::Observer observer;
    observer.changed = [](const auto &state) { print(api::toMap(state).toJsonObject()); };
    auto running =
        helm ? deploy::runHelmDeployment(*helm, *plan, deploy::helmUpgrade(app), *options, observer)
             : deploy::runDeployment(client, *plan, *options, observer);
    co_return co_await running;
}

} // namespace

int main(int argc, char **argv)
{
    QCoreApplication application(argc, argv);
    drive(kube::parseJsonObject(argv[1]).value_or(QJsonObject()))
        .spawn(&application, [](const auto &end) {
            if (!end)
                print({{"phase", "Error"}, {"cause", end.error().text()}});
            QCoreApplication::exit();
        });
    return QCoreApplication::exec();
}
