// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

/// The objects of the form. Pure.
namespace qd::definition {

inline constexpr qsizetype kMaxFormBytes = 256 << 10;

/// Reads NAME=VALUE lines. An error calls them `what`.
Result<StringMap> parseVariables(const QString &text, const char *what);
Result<Objects> convertForm(const QString &application, const Form &form);
/// Adds the fields that define this claim of the application again.
void restoreVolume(Form &form, const QString &application, const QJsonObject &claim);
/// Adds the values of a kept Secret that the form does not set. Returns their names.
Result<QStringList> reuseSecrets(Form &form, const QJsonObject &secret);
/// Writes an override into the form, which has a field for it.
Result<void> fillIn(Form &form, const Override &change);
/// The same for many secret variables.
Result<void> fillInSecrets(Form &form, const QList<Override> &secrets);
/// An object with this content as its spec, or for a Secret as its data.
QJsonObject objectOf(const QString &kind, const QString &name, const QJsonObject &content);

} // namespace qd::definition
