// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::ingress {

/// On the leader, gives an Event to each Ingress without an IngressClass, also while the ingress
/// is disabled.
class ClassCheck {
public:
    explicit ClassCheck(const operations::Context &context);

private:
    void decide(operations::Step &step);
    Task<> report(kube::ObjectPtr ingress, QString message);

    operations::Context m_context;
    QHash<QString, QString> m_reported; ///< messages, by the UID of the Ingress
    operations::Controller m_controller;
};

} // namespace qd::ingress
