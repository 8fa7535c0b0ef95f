// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/value.h"

/// From files to one model in long syntax.
namespace qd::compose {

/// Expands $NAME and all forms of ${NAME}, from the context's variables or else from `more`.
QString interpolate(
    Context &context, const Value &at, QStringView text, const Variables &more = {}, int depth = 0);
/// Adds the variables of an env file to `into`.
void readEnvFile(Context &context, const Value &path, Variables &into);
/// The same for `format: raw`, in which quotes, dollar signs and "#" are a part of the value.
void readRawEnvFile(Context &context, const Value &path, Variables &into);
/// Rewrites short syntax as long syntax with absolute paths. Leaves a value of the wrong type.
void expandService(Context &context, Value &service, const QString &directory);

/// Finds the Compose files, and sets the context's directory, variables and project name.
QStringList locateProject(Context &context);
/// The merged files, with only the services of the active profiles.
Value loadProject(Context &context, const QStringList &paths);
/// The merged files, with all services and without the content of their env files.
/// Relative paths in them start at `directory`, by default the project's.
Value mergeFiles(Context &context, const QStringList &paths, QString directory = {}, int depth = 0);
/// Fails on a key that Docker would reject too.
void rejectUnknownKeys(Context &context, const Value &model);
/// After the conversion: refuses, or warns of, each setting that the objects do not honour.
void auditSettings(Context &context, const Value &model);

} // namespace qd::compose
