// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"
#include "console/client/deploy/deploy.h"

/// What the Deploy dialog needs to know about its fields.
namespace qd::deploy {

struct ComposeSource {
    compose::Options options;
    compose::Files files;
    QString path = {}; ///< of the first file
};

/// Reads name, namespace, profiles, variables, file and compose. With a file, `compose` replaces
/// its text. Without one, nothing of this machine is visible.
Result<ComposeSource> composeSource(const QJsonObject &input);
/// The input of the newest revision, with the current replicas. Without a revision, the form's
/// claims that a removal has kept.
Task<QJsonObject> inputToEdit(kubeclient::Client client, Application app);
/// Why no node can run pods. Empty if one can, or if that is unknown, as it is to a confined user.
Task<QString> whyNoNodeRunsPods(kubeclient::Client client);

} // namespace qd::deploy
