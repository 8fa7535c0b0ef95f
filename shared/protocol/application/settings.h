// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

/// Edits an application's settings, and renders its objects. Pure.
namespace qd::definition {

/// The value that the override would replace; none if it is not set.
std::optional<QString> valueIn(const Objects &objects, const Override &change);
/// Sets one value of a service. A value that the source has anyway leaves no setting.
Result<void> setValue(Definition &definition, Override change);

/// The same for many secret variables, in time that is linear in their number.
Result<void> setSecrets(Definition &definition, const QList<Override> &secrets);
QHash<QString, Override> overridesById(const Settings &settings);

/// One setting, without secrets.
struct SettingRow {
    QString id; ///< an Override's or Connection's, or variable.NAME, domain.HOST or login.REGISTRY
    QString value;
    QD_FIELDS(id, value)
};
QList<SettingRow> rowsOf(const Settings &settings);
Result<void> removeSetting(Settings &settings, const QString &id);

/// Drops the settings of `before` that the new source supersedes. Returns a warning for each.
QStringList reconcile(Definition &definition, const Definition &before);

/// A setting replaces the source's domain of the same host. So it takes over the options that it
/// has neither changed nor removed, or naming a host would remove its password.
void inheritDeclaredOptions(Definition &definition, const Definition &before);

/// Everything that follows from a change: renames, superseded settings, restrictions and routes.
/// Returns warnings. It can be repeated.
QStringList settleSettings(Definition &definition, Definition before, bool hasNewSource);

struct Rendered {
    Objects objects;
    QStringList warnings;
};
/// The only way from a definition to the objects that are deployed.
Result<Rendered> render(const Definition &definition);
/// Adds the policies that isolate the application and admit those that are connected to it. They
/// come first, so that no pod starts without them.
void isolate(Objects &rendered, const Definition &definition);

} // namespace qd::definition
