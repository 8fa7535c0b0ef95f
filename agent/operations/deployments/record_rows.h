// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/lifecycle.h"
#include "agent/operations/core/context.h"
#include "agent/operations/core/records.h"
#include "shared/net/rpc/collection.h"
#include "shared/protocol/deployment/record.h"
#include "shared/protocol/model/application_record.h"

namespace qd::deployments {

/// Serves the collection api::kApplications on a voter.
class RecordRows {
public:
    using Orders = std::function<QList<deploy::Deployment>()>;

    /// `running` reads `runs`, which must outlive this.
    RecordRows(
        const operations::Context &context, const operations::RecordMirror &runs, Orders running);

private:
    void refresh(operations::Step &step);

    const kube::State &m_state;
    Orders m_running;
    operations::Records<automations::Record> m_automations;
    /// Decoding a revision is costly. So it is done once for each UID and resource version.
    QHash<QString, ApplicationRecord> m_decoded;
    rpc::Collection<ApplicationRecord> m_rows{&ApplicationRecord::key};
    operations::Controller m_controller;
};

} // namespace qd::deployments
