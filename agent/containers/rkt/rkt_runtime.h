// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/containers/images/interfaces.h"
#include "agent/containers/service/runtime.h"

namespace qd::appc {

/// Shows rkt's pods and images to the agent, with one container for each app. It reloads them when
/// a command reports a change or a pod's stage1 exits, and changes them by running rkt.
class RktRuntime : public containers::Runtime, public images::RktImages {
public:
    explicit RktRuntime(const control::FeatureContext &context);
    ~RktRuntime() override;

    QString name() const override;
    QList<Container> containers() const override;
    /// One row named rkt-UUID for each running pod that has a unit of its own.
    QList<Container> machines() const;
    Task<containers::Started> run(api::ContainerRun request) override;
    Task<> act(QString id, api::ContainerAction action) override;
    Task<QString> inspect(QString id) override;
    Task<std::unique_ptr<containers::Attachment>>
    logs(QString id, api::ContainerLogs request) override;
    Task<std::unique_ptr<containers::Attachment>>
    exec(QString id, api::ContainerExec request) override;
    Task<containers::Counters> counters(QString id) override;

    QList<Image> images() const override;
    Task<> removeImage(QString imageName) override;
    void onImagesChanged(QObject *receiver, std::function<void()> handler) override;

private:
    class Private;
    std::unique_ptr<Private> d;
};

} // namespace qd::appc
