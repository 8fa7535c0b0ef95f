// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/automation_job.h"

/// Validation of a definition, and what follows from it alone.
namespace qd::automations {

using Definition = api::AutomationDefinition;

inline constexpr qsizetype kMaxAutomations = 100;
inline constexpr qsizetype kMaxScriptSize = 512 * 1024;
inline constexpr qsizetype kMaxSecretBytes = 64 * 1024;

bool isAutomationName(const QString &name);
/// Checks every field and fills in the defaults.
Result<Definition> normalized(Definition definition, qint64 nowMs);
/// The schedule's first time after `ms`; 0 if there is none.
qint64 slotAfter(const QString &schedule, qint64 ms);
QString triggerText(const Definition &definition);
QStringList permissionTexts(const Definition &definition);
/// Adds a Secret's key as SECRET_KEY. The prefix keeps a Secret's owner from setting a variable
/// such as LD_PRELOAD.
Result<void>
addSecretVariable(QMap<QString, QString> &variables, const QString &key, const QByteArray &value);

} // namespace qd::automations
