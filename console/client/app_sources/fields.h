// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_sources/compose_source.h"

/// The Deploy dialog's fields, which are also a script's request. A field that is absent changes
/// nothing.
namespace qd::definition {

/// With `file`, the text `compose` replaces that of the file. Without, nothing of this computer is
/// visible: there are the files in `stored`, or only the text.
Result<ComposeInput> composeInputOf(const QJsonObject &fields);

/// If the user has not seen the current values, the fields only add to them.
enum class Coverage { Additions, Everything };
/// Sets the domains and logins.
void takeSettings(Settings &settings, const QJsonObject &fields, Coverage coverage);
/// Sets the rows of `options`: {domain, option, value}. One without a domain applies to all.
Result<void> takeDomainOptions(Settings &settings, const QJsonObject &fields, Coverage coverage);
/// Sets the values for ${NAME}. An unchanged one keeps its setter, and an empty one is unset.
Result<void> takeTypedVariables(Settings &settings, const QJsonObject &fields, Coverage coverage);

/// What Edit opens. Without a revision, the form has the claims that a removal has kept.
Task<QJsonObject> fieldsToEdit(kubeclient::Client client, deploy::Application app);

struct DialogInput {
    QString kind; ///< of the source; not "helm"
    QJsonObject fields;
    QString shownKey; ///< the application whose current values the fields have shown
    bool canUpload = true;
};
Task<Draft> draftOf(kubeclient::Client client, DialogInput input);

} // namespace qd::definition
