// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/library.h"

/// Tokens, the syntax tree, and the passes over it. Internal to this module.
namespace qd::kube::cel {

struct Token {
    enum class Kind { End, Symbol, Name, Literal };
    Kind kind = Kind::End;
    QStringView text;
    qsizetype offset = 0;
    Value value = {}; ///< the parser checks the range of an integer, which depends on its sign
};

enum class Op {
    Constant,
    Variable,
    Local,
    Select,
    Has,
    Index,
    Call,
    And,
    Or,
    Conditional,
    List,
    Map,
    // Macros. Their operands are the range, perhaps a filter, and the body.
    All,
    Exists,
    ExistsOne,
    Filter,
    TransformList,
    TransformMap,
    TransformEntries,
    SortBy,
    OptionalMap,
    OptionalFlatMap,
};

struct Node {
    Op op = Op::Constant;
    qsizetype offset = 0;
    QString name = {}; ///< of a variable, a function, or a field after unescaping
    std::vector<Node> operands = {};
    Value value = {}; ///< a constant, or a field's name as it is written
    const Overloads *overloads = nullptr;
    size_t slot = 0;          ///< of a Local, counted from the outermost macro
    size_t variableCount = 0; ///< of a macro
    int height = 1;
    bool isMethod = false;
    bool isOptional = false;      ///< a.?b or a[?b]
    bool isOptionalEntry = false; ///< in [?a] or {?k: a}

    /// The fields of "variables" are variables themselves, so that each is computed on demand.
    bool selectsVariable() const
    {
        return operands[0].op == Op::Variable && operands[0].name == u"variables";
    }
};

/// The message with its line and column, and an excerpt.
QString describeAt(const QString &source, qsizetype offset, const QString &message);
/// The tokens refer to `source`. The last one is End.
Result<std::vector<Token>> tokenize(const QString &source, Budget &budget);
Result<std::shared_ptr<const Node>> parseExpression(const QString &source, Budget &budget);
Result<Checked> checkTypes(
    const QString &source, const Node &root, const Declarations &declarations, Session &session);
Value evaluateTree(const Node &root, const Variables &variables, Session &session);

} // namespace qd::kube::cel
