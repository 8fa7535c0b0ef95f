// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QString>

namespace qd::fleetctl {

struct Reply {
    int status = 0;
    QByteArray body;
};

/// Whoever answers fleet's API, by whichever way.
class Fleetd {
public:
    virtual ~Fleetd() = default;
    /// Waits for the answer. `path` begins below the API's root: "/units/hello.service". An error:
    /// nobody has answered.
    virtual Result<Reply>
    ask(const QByteArray &method, const QString &path, const QByteArray &body = {}) = 0;
};

} // namespace qd::fleetctl
