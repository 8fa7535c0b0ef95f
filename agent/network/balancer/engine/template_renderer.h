// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/engine/template_values.h"

namespace qd::balancer {

/// Statements and function calls in one rendering. Large strings and lists count for more.
inline constexpr qint64 kMaxTemplateSteps = 5'000'000;

/// Parses and runs a Go template. `functions` are added to the built-in ones.
Result<QString>
renderTemplate(const QString &text, const TemplateFunctions &functions, const QVariant &data = {});

} // namespace qd::balancer
