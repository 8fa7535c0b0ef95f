// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/workload_output.h"
#include "shared/protocol/model/node_update.h"
#include "shared/protocol/model/release.h"

/// What the release, channel, update and cloud-config commands share.
namespace qd::cli {

/// Calls a method and prints its reply: as JSON with --json, otherwise through `print`.
template <class Request, class Reply, class Print>
void callAndPrint(
    Invocation &run, const api::Method<Request, Reply> &method, const Request &request, Print print,
    const session::CallOptions &options = {})
{
    run.then(run.call(method, request, options), [&run, print](const auto &...reply) {
        if (!run.json())
            print(run, reply...);
        else if constexpr (sizeof...(reply) == 0)
            run.out().json({});
        else
            run.out().json(api::jsonOf(api::toMap(reply...)));
        run.finish();
    });
}

/// A `print` for a reply without fields.
inline auto printText(const QString &text)
{
    return [text](Invocation &run) { run.out().line(visible(text)); };
}

Applet makeApplet(
    const QString &name, const QString &summary, const QList<Argument> &arguments,
    const QString &example, const std::function<void(Invocation &)> &run);
Option numberOption(const QString &name, const QString &value, const QString &help);
/// Absent if the option or argument was not given.
std::optional<QString> optionalText(const Invocation &run, const QString &name);

Cell updateStateCell(const NodeUpdate &node);
Cell rolloutStateCell(const UpdateGroup &group);
/// "Rollout of 1.1.0 to stable: halted, 0 of 3 updated. REASON"
QString rolloutText(const UpdateGroup &group);

} // namespace qd::cli
