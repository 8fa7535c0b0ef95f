// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <vector>

namespace qd::balancer {

struct Lexeme {
    /// An action is the lexemes up to Close. The last lexeme is End.
    enum class Kind { Text, Word, Variable, Field, String, Number, Symbol, Close, End };
    Kind kind = Kind::End;
    QString text;
    int line = 1;
    bool isSpaced = false; ///< follows white space or "{{"
};

/// Splits a template, drops its comments and applies the trim markers "{{- " and " -}}".
Result<std::vector<Lexeme>> lexTemplate(const QString &text);

tl::unexpected<Error> failAtLine(int line, const QString &message);

} // namespace qd::balancer
