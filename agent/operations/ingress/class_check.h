// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/ingress/engine/table.h"

namespace qd::ingress {

/// On the leader, gives an Event to each Ingress without an IngressClass, also while the ingress
/// is disabled.
class ClassCheck {
public:
    ClassCheck(const operations::Context &context, const operations::Records<Settings> &settings);

private:
    void decide(operations::Step &step);
    Task<> report(kube::ObjectPtr ingress, QString message);

    operations::Context m_context;
    const operations::Records<Settings> &m_settings;
    QHash<QString, QString> m_reported; ///< messages, by the UID of the Ingress
    operations::Controller m_controller;
};

} // namespace qd::ingress
