// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/image_service.h"
#include "agent/kube/core/local_pods.h"
#include "agent/operations/core/context.h"
#include "agent/operations/deployments/node_databases.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/deployment/runner.h"

namespace qd::deployments {

/// What each node does for the leader's deployments: it pulls images, and reads logs.
class NodeService : public operations::Feature {
public:
    explicit NodeService(const operations::Context &context)
        : m_context(context)
    {
        rpc::serveTask(
            context.agent.methods, api::kNodeDeploymentPull, this, &NodeService::pull, this);
        rpc::serveTask(
            context.agent.methods, api::kNodeDeploymentLog, this, &NodeService::readLog, this);
    }

protected:
    operations::Context m_context;

private:
    Task<api::PinReply> pull(api::PinRequest request)
    {
        // A voter of 0.5 sends an empty request for `orderVersion` before it accepts an order.
        if (request.image.isEmpty() || !m_context.images)
            co_return api::PinReply{.orderVersion = deploy::kUpgradeOrderVersion};
        const auto pins = co_await m_context.images->resolve(request);
        if (!pins && pins.error().code == code::unsupported) // the leader would skip the pull
            co_return fail(code::badInput, pins.error().text());
        co_return pins;
    }

    Task<api::LogTail> readLog(api::LogTailRequest request)
    {
        if (!m_context.pods)
            co_return fail(code::unsupported, "This node runs no containers");
        const kube::LogOptions options{
            .previous = request.previous, .tailLines = deploy::kLogLines};
        api::LogTail tail;
        QD_CO_TRY_ASSIGN(
            log, co_await m_context.pods->logs(request.uid, request.container, options));
        auto reading = fromCallback<std::optional<int>>([&](const auto &done) {
            connect(log->get(), &containers::Attachment::output, [&tail](const QByteArray &bytes) {
                tail.text = (tail.text + bytes).right(deploy::kMaxLogBytes);
            });
            connect(
                log->get(), &containers::Attachment::finished,
                [done](const Result<std::optional<int>> &end) { done(end); });
        });
        QD_CO_TRY(co_await reading);
        co_return tail;
    }

    NodeDatabases m_databases{m_context};
};

} // namespace qd::deployments
