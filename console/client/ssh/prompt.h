// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QObject>
#include <functional>

namespace qd::ssh {

/// A question for the user during login.
struct Prompt {
    /// HostKey is a jump host's, MachineKey that of a machine on which commands will run.
    enum class Kind { Passphrase, HostKey, MachineKey, SudoPassword, Password };
    Kind kind = Kind::Passphrase;
    QString subject;     ///< the key file, or the host
    QString fingerprint; ///< of the host key, with its algorithm
    bool isRetry = false;
    bool isSecret() const { return kind != Kind::HostKey && kind != Kind::MachineKey; }
    bool operator==(const Prompt &) const = default;
};

/// The passphrase, or "yes" to trust a host key. An error means that the user cannot be asked.
using PromptDone = std::function<void(const Result<QString> &)>;
/// Shows a prompt. `done` is called from the event loop; destroying `context` withdraws the prompt.
using Prompter = std::function<void(const Prompt &, QObject *context, const PromptDone &done)>;

/// Prompts on the controlling terminal, or through SSH_ASKPASS as ssh(1) does.
void promptOnTerminal(const Prompt &prompt, QObject *context, const PromptDone &done);

} // namespace qd::ssh
