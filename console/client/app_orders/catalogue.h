// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QJsonObject>

/// Catalogues in Portainer's template format, versions 2 and 3. A template becomes pasted Compose
/// text, which cannot refer to this machine's files or environment.
namespace qd::deploy {

inline constexpr qsizetype kMaxCatalogueBytes = 8 << 20;
inline constexpr qsizetype kMaxTemplates = 5000;
inline constexpr qsizetype kMaxTemplateBytes = 64 << 10;

Result<QList<QJsonObject>> parseCatalogue(const QByteArray &text);
/// `location` is a path, or an HTTP or HTTPS URL.
Task<QList<QJsonObject>> loadCatalogue(QString location);
/// The input of a Compose application: name, compose and variables. `hints` has a label and choices
/// for each variable. For a stack, `compose` is missing.
Result<QJsonObject> templateInput(const QJsonObject &entry);
/// The same with a stack's file, for which it runs the user's git.
Task<QJsonObject> loadTemplate(QString location, QJsonObject entry);

} // namespace qd::deploy
