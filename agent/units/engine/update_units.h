// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <array>

namespace qd::units {

inline constexpr std::array kUpdateUnits{"update-engine.service", "locksmithd.service"};

/// agent/update/settings/README.md describes the file that connects these units to the agent.
/// resources/systemd/quarterdeck-generator has the same units for systemd.
inline constexpr char kUpdateService[] =
    R"unit(# This runs inside the agent, unless this unit was stopped or is masked.
# Starting the unit reloads update.conf and passes the unit's environment to the agent.
[Unit]
Description=%p (provided by the Quarterdeck agent)
[Service]
Type=oneshot
RemainAfterExit=yes
WorkingDirectory=@RUN@
UMask=0077
ExecStart=/bin/sh -c 'STARTED=$$(date +%%s%%N) env -0 >%n.new && mv %n.new %n.env'
ExecStop=/bin/sh -c 'echo stopped >%n.new && mv %n.new %n.env'
[Install]
WantedBy=multi-user.target
)unit";

} // namespace qd::units
