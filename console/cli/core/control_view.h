// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/output.h"
#include "console/cli/fleetctl/unit_view.h"
#include "console/client/session/client.h"

namespace qd::cli {

/// fleetctl's status and journal through the control port, as qdctl prints them: no SSH is needed.
class ControlView final : public fleetctl::UnitView {
public:
    ControlView(std::shared_ptr<session::Client> client, Output &out)
        : m_client(std::move(client))
        , m_out(out)
    {
    }
    int status(const fleetctl::StoredUnit &unit) override;
    int journal(const fleetctl::StoredUnit &unit, const fleetctl::JournalWish &wish) override;

private:
    void printBounds(const QString &machineId, bool follow);

    std::shared_ptr<session::Client> m_client;
    Output &m_out;
};

} // namespace qd::cli
