// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "console/client/session/route.h"
#include "console/client/session/user_profiles.h"
#include "shared/async/task.h"

/// The client's side of single sign-on.
namespace qd::users {

using Profiles = std::shared_ptr<session::UserProfiles>;

struct SignIn {
    session::Profile profile; ///< a new one has only an address, and perhaps a name and a jump host
    QByteArray fingerprint;   ///< of a CA that the cluster has or had; empty: the profile's
    ssh::Prompter prompter;
    /// Prints a line for the user. Without it, a browser that cannot be started is an error.
    std::function<void(const QString &)> note;
};

Result<SignIn> parseSignInLink(const QString &link);
/// Signs in through the browser, and returns the saved profile. It never replaces a paired one.
Task<session::Profile> signIn(Profiles profiles, SignIn request);
/// Marks the profile's session as ended if the cluster refuses its credential.
void noteSessionEnd(
    session::Client &client, const Profiles &profiles, const session::Profile &profile);
/// The client of a profile that has namespaces. Its key must be unlocked.
Result<std::unique_ptr<session::Client>>
openConfined(const Profiles &profiles, const session::Profile &profile, const rpc::Tunnel &tunnel);

} // namespace qd::users
