// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "shared/base/single_shot_timer.h"

namespace qd::ingress {

/// On the leader, gives an Event to each Ingress without an IngressClass, also while the ingress
/// is disabled.
class ClassCheck : public QObject {
public:
    explicit ClassCheck(const operations::Context &context);

private:
    void wake();
    void check();

    operations::Context m_context;
    QHash<QString, QString> m_reported; ///< messages, by the UID of the Ingress
    SingleShotTimer m_timer;
};

} // namespace qd::ingress
