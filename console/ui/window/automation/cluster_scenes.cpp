// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/capture/recorder.h"
#include "console/client/kube/open_context.h"
#include "scene_parts.h"

namespace qd::window {
namespace {

/// Adds ten minutes of events to the recording of the visible cluster, then opens it.
void rewindAfterEvents(Stage &stage, demo::DemoConnector &connector)
{
    stage.session().recorder()->start();
    QTimer::singleShot(0, &stage.session(), [&stage, &connector] {
        const QCborArray events = connector.client()->dataSet().rows(QStringLiteral("events"));
        for (qsizetype i = 0; i < events.size(); ++i) {
            connector.clock().advanceWall(10'000 + i * i % 7 * 15'000);
            QCborMap event = events.at(i).toMap();
            event.insert(QStringLiteral("id"), QString::number(i));
            connector.client()->publish(QStringLiteral("events"), {event}, {});
        }
        stage.clusters().rewind();
    });
}

} // namespace

QList<Scene> clusterScenes()
{
    const auto openBoth = [](Stage &stage, demo::DemoConnector &) {
        stage.clusters().open(QStringLiteral("staging"));
        stage.go(QStringLiteral("clusters"));
    };
    const auto openContext = [](Stage &stage, demo::DemoConnector &connector) {
        const auto transport = kubeclient::sessionTransport(*connector.client());
        stage.clusters().add();
        stage.clusters().current()->openContext(
            "cloud", kubeclient::contextClient({{}, "cloud", "https://k8s.example"}, transport));
        stage.go(QStringLiteral("pods"));
    };
    return {
        {"clusters", "normal", openBoth, {"key 2", "await api@1.service"}},
        {"kubeconfig", "normal", openContext, {"await billing"}},
        {"capture",
         "normal",
         rewindAfterEvents,
         {"await Recording, not live", "click button Previous event",
          "click button Previous event"}}};
}

} // namespace qd::window
