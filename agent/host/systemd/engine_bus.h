// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/client.h"

namespace qd::nodeunits {

/// code::nodeUnreachable: the unit engine of this node cannot be reached.
Error noEngine();

/// A client whose errors are those of the control protocol: code::nodeUnreachable without a unit
/// engine, code::notFound, code::badInput, code::unsupported, and code::conflict for any other
/// rejection. Keep one only while it is needed: the unit engine sends every signal to every peer.
class EngineBus : public systemd::Client {
    Q_OBJECT
public:
    using Answer = ReplyHandler;
    using Properties = PropertiesHandler;

    explicit EngineBus(Setup setup, QObject *parent = nullptr);

protected:
    Error translateError(const Error &error) const override;
};

} // namespace qd::nodeunits
