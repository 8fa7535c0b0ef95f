// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/flags.h"
#include "console/cli/fleetctl/ssh.h"
#include "console/cli/fleetctl/unit_view.h"

#include <functional>

namespace qd::fleetctl {

/// Where the program writes: a line each.
struct Streams {
    std::function<void(const QString &)> out;
    std::function<void(const QString &)> err;
};

/// Who answers a run of fleetctl.
struct Cluster {
    std::unique_ptr<Fleetd> fleetd;
    std::unique_ptr<UnitView> units; ///< null: over SSH
};

/// What a command works with.
struct Job {
    Registry &registry;
    UnitView &units;
    Ssh &ssh;
    Flags flags;
    QStringList words; ///< behind the command's name, without its flags
    const Streams &streams;
};

struct Command {
    QString name;
    QString arguments; ///< for the help
    QString summary;
    QList<Flag> flags;
    std::function<int(Job &)> run; ///< the exit status
    bool endsInCommand = false;    ///< flags behind its first word are another program's
};

/// All of them, in the order of the help.
const QList<Command> &commands();
const QList<Flag> &globalFlags();

/// One run of fleetctl: `words` follow the program's name. `open` is asked for who answers once the
/// line is understood. The exit status is the original's: 1 it failed, 2 the line is wrong.
int run(
    QStringList words, const Streams &streams,
    const std::function<Result<Cluster>(const Flags &, Ssh &)> &open);

} // namespace qd::fleetctl
