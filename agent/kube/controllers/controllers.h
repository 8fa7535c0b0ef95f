// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/kube/core/leadership.h"

namespace qd::kube::controllers {

class Controllers : public QObject {
public:
    /// The certificate, as PEM, that pods get for verifying the API server.
    virtual void setRootCa(const QString &pem) = 0;
};

std::unique_ptr<Controllers> start(const Context &context, Leadership &leadership);

} // namespace qd::kube::controllers
