// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deploy.h"

#include <span>

/// Every operation on an application, for the console, qdctl and scripts. README.md lists the
/// requests and replies.
namespace qd::applications {

struct Context {
    /// A cluster or a kubeconfig context. It must outlive the task.
    session::Client &session;
    deploy::Progress progress = {};
    /// What helm runs as, if `session` only wraps it.
    session::Client *direct = nullptr;
};

struct Target;

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the rows of one short table
struct Operation {
    const char *name;
    bool isChange;
    const char *fields; ///< of its request, separated by spaces
    Task<QJsonObject> (*run)(Target *target);
    bool needsApplication = true;
};

std::span<const Operation> operations();

/// Refuses unknown operations, unknown fields and fields of the wrong type.
Task<QJsonObject> call(Context context, QString operation, QJsonObject request);

} // namespace qd::applications
