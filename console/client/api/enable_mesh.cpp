// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/enable_mesh.h"

#include "console/client/session/calls.h"
#include "shared/async/async.h"
#include "shared/protocol/api/methods/mesh.h"

namespace qd::session {
namespace {

constexpr int kMeshStepCallMs = 120'000;
constexpr std::chrono::seconds kMeshStepPause{2};
constexpr std::chrono::seconds kMeshMoveTimeout{120};

} // namespace

// NOLINTNEXTLINE(*-reference-coroutine-parameters): it outlives the task
Task<> enableMesh(Client &client, QString network, std::function<void(const QString &)> progress)
{
    const api::MeshEnable request{network};
    const CallOptions options{kMeshStepCallMs, {}};
    QString step;
    // Calls fail while an agent restarts. Before the first restart, an error is final.
    for (QDeadlineTimer patience;;) {
        auto calling = fromFuture(call(client, api::kMeshEnable, request, options));
        const auto reply = co_await calling;
        if (reply && reply->step.isEmpty())
            co_return {};
        if (reply && reply->step != step) {
            step = reply->step;
            progress(step);
            patience.setRemainingTime(kMeshMoveTimeout);
        } else if (patience.hasExpired()) {
            QD_CO_TRY(reply);
            co_return fail(
                code::deadline, step + " timed out. See its agent's log, and repeat this");
        }
        co_await sleepFor(kMeshStepPause);
    }
}

} // namespace qd::session
