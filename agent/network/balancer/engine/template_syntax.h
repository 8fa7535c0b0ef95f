// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QVariant>
#include <vector>

/// The syntax of Go's text/template.
namespace qd::balancer {

inline constexpr qsizetype kMaxTemplateBytes = 1 << 20;
/// Of blocks and parentheses in the text, and of template calls when it runs.
inline constexpr int kMaxTemplateDepth = 100;

struct Term;

struct Pipeline {
    QStringList variables; ///< set from the result
    bool declares = false; ///< ":=", not "="
    std::vector<std::vector<Term>> commands;
};

struct Term {
    enum class Kind { Literal, Dot, Variable, Function, Group };
    Kind kind = Kind::Dot;
    QVariant literal = {};
    QString name = {};
    Pipeline group = {};
    QStringList fields = {}; ///< as in $x.a.b
};

struct Statement {
    enum class Kind { Text, Action, If, With, Range, Call, Break, Continue };
    Kind kind = Kind::Text;
    int line = 1;
    QString text = {}; ///< the text, or the name of the called template
    Pipeline pipeline = {};
    std::vector<Statement> body = {};
    std::vector<Statement> otherwise = {};
};

/// By name. The main template has an empty name.
using Templates = std::map<QString, std::vector<Statement>>;

/// A function that is not among `functions` is an error. Messages begin with "line N: ".
Result<Templates> parseTemplate(const QString &text, const QStringList &functions);

/// The value of a Go string literal in double quotes or backquotes.
Result<QString> unquoteGoString(QStringView literal);

} // namespace qd::balancer
