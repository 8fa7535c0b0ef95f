// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deployment.h"
#include "console/client/provision/plan.h"
#include "console/models/common/guarded_client.h"
#include "console/models/common/recorded_script.h"

#include <QPointer>
#include <QScopeGuard>

/// Records an operation of many steps as the one script call that repeats it.
namespace qd::models {

struct ScriptCall {
    QString name; ///< below `cluster`, such as "compose.up"; empty: there is none
    QJsonObject request = {};
    QString ns = {}; ///< the changes in it are the operation's steps
};

ScriptCall applicationCall(const QString &operation, const QJsonObject &request);
ScriptCall deploymentCall(const deploy::Plan &plan, const deploy::Options &options, bool isRemoval);
ScriptCall provisioningCall(const provision::Plan &plan, const QString &identityFile);

/// Runs `task`, and records `call` unless it fails. The cluster may continue a cancelled one.
template <class T>
Task<T> recorded(session::Client *client, ScriptCall call, Task<T> task)
{
    const QPointer<GuardedClient> guard = qobject_cast<GuardedClient *>(client);
    const auto announce = [&](const QString &method) {
        if (guard)
            Q_EMIT guard->changeMade(method, QCborMap::fromJsonObject(call.request), call.ns);
    };
    announce(RecordedScript::kWorkflowBegins);
    const auto end = qScopeGuard([&] { announce(RecordedScript::kWorkflowEnds + call.name); });
    Result<T> result = co_await task;
    if (!result)
        call.name.clear();
    co_return result;
}

} // namespace qd::models
