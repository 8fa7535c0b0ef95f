// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/syntax.h"
#include "shared/base/invalid.h"

#include <QScopedValueRollback>

namespace qd::kube::cel {
namespace {

/// Of brackets and conditionals. Each level takes several stack frames.
constexpr int kMaxParserDepth = 100;

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the rows of one short table
struct Macro {
    QStringView name;
    Op op;
    size_t minVariables = 1;
    size_t maxVariables = 1;
    bool mayFilter = false;
};

constexpr Macro kMacros[] = {
    {u"all", Op::All, 1, 2},
    {u"exists", Op::Exists, 1, 2},
    {u"exists_one", Op::ExistsOne, 1, 2},
    {u"existsOne", Op::ExistsOne, 1, 2},
    {u"filter", Op::Filter},
    {u"map", Op::TransformList, 1, 1, true},
    {u"transformList", Op::TransformList, 2, 2, true},
    {u"transformMap", Op::TransformMap, 2, 2, true},
    {u"transformMapEntry", Op::TransformEntries, 2, 2, true},
    {u"sortBy", Op::SortBy},
    {u"optMap", Op::OptionalMap},
    {u"optFlatMap", Op::OptionalFlatMap},
};

/// 0 if the token is no binary operator.
int precedenceOf(const Token &token)
{
    static constexpr std::pair<QStringView, int> levels[] = {
        {u"||", 1}, {u"&&", 2}, {u"==", 3}, {u"!=", 3}, {u"<", 3}, {u"<=", 3}, {u">", 3},
        {u">=", 3}, {u"in", 3}, {u"+", 4},  {u"-", 4},  {u"*", 5}, {u"/", 5},  {u"%", 5}};
    for (const auto &[symbol, level] : levels) {
        if (token.text == symbol)
            return level;
    }
    return 0;
}

/// A type, or else a variable.
Node globalNamed(const QString &name, qsizetype offset)
{
    for (int tag = 0; tag < int(Tag::Format); ++tag) {
        if (name == nameOf(Tag(tag)))
            return {.offset = offset, .value = makeText(Tag::Type, name)};
    }
    return {Op::Variable, offset, name};
}

/// After the first error it sees only the End token, so every loop ends.
class Parser {
public:
    Parser(QString source, std::span<const Token> tokens)
        : m_source(std::move(source))
        , m_tokens(tokens)
    {
    }

    Result<std::shared_ptr<const Node>> run()
    {
        auto root = std::make_shared<const Node>(expression());
        if (peek().kind != Token::Kind::End)
            unexpected(u"<EOF>");
        if (!m_error.isEmpty())
            return invalid(m_error);
        return root;
    }

private:
    const Token &peek(size_t ahead = 0) const
    {
        return m_tokens[std::min(m_at + ahead, m_tokens.size() - 1)];
    }

    const Token &advance()
    {
        const Token &token = peek();
        ++m_at;
        return token;
    }

    bool take(QStringView symbol)
    {
        const bool isNext = peek().text == symbol;
        m_at += isNext ? 1 : 0;
        return isNext;
    }

    Node reject(qsizetype offset, const QString &message)
    {
        if (m_error.isEmpty())
            m_error = describeAt(m_source, offset, message);
        m_at = m_tokens.size();
        return {};
    }

    Node unexpected(QStringView wanted)
    {
        const QStringView found =
            peek().text.isEmpty() ? QStringView(u"<EOF>") : peek().text.left(64);
        return reject(
            peek().offset,
            QStringLiteral("Syntax error: mismatched input '%1' expecting %2").arg(found, wanted));
    }

    void expect(QStringView symbol)
    {
        if (!take(symbol))
            unexpected(QString(u'\'' + symbol.toString() + u'\''));
    }

    void attach(Node &parent, Node operand)
    {
        parent.height = std::max(parent.height, operand.height + 1);
        if (parent.height > kMaxNesting)
            reject(parent.offset, "max recursion depth exceeded");
        else
            parent.operands.push_back(std::move(operand));
    }

    /// Replaces `node` with `parent`, whose first operand it becomes.
    void wrap(Node &node, Node parent)
    {
        attach(parent, std::move(node));
        node = std::move(parent);
    }

    static Node callOf(const QString &name, qsizetype offset)
    {
        return {.op = Op::Call, .offset = offset, .name = name, .overloads = findOverloads(name)};
    }

    Node expression()
    {
        const QScopedValueRollback depth(m_depth, m_depth + 1);
        if (m_depth > kMaxParserDepth)
            return reject(peek().offset, "max recursion depth exceeded");
        Node node = binary(1);
        if (peek().text == u"?") {
            wrap(node, {Op::Conditional, advance().offset, "_?_:_"});
            attach(node, binary(1));
            expect(u":");
            attach(node, expression());
        }
        return node;
    }

    Node binary(int minLevel)
    {
        Node node = unary();
        for (int level = 0; (level = precedenceOf(peek())) >= minLevel;) {
            const Token &token = advance();
            const QString name =
                token.text == u"in" ? QString("@in") : u'_' + token.text.toString() + u'_';
            if (level > 2)
                wrap(node, callOf(name, token.offset));
            else if (const Op op = level == 1 ? Op::Or : Op::And; node.op != op)
                wrap(node, {op, token.offset, name});
            attach(node, binary(level + 1));
        }
        return node;
    }

    bool isNegativeLiteralNext() const
    {
        return peek().text == u"-" && peek(1).value.tag == Tag::Int;
    }

    Node unary()
    {
        const Token &first = peek();
        int count = 0;
        while ((first.text == u"!" || first.text == u"-") && !isNegativeLiteralNext() &&
               take(first.text))
            ++count;
        Node node = primary();
        while (peek().text == u"." || peek().text == u"[") {
            if (peek().text == u".") {
                member(node);
                continue;
            }
            wrap(node, {Op::Index, advance().offset, "_[_]"});
            node.isOptional = take(u"?");
            attach(node, expression());
            expect(u"]");
        }
        if (count % 2 != 0)
            wrap(node, callOf(first.text.toString() + u'_', first.offset));
        return node;
    }

    void member(Node &node)
    {
        static const QStringList packages{
            "authorizer", "google", "google.protobuf", "kubernetes", "net"};
        const qsizetype offset = advance().offset;
        const bool isOptional = take(u"?");
        if (peek().kind != Token::Kind::Name) {
            unexpected(u"IDENTIFIER");
            return;
        }
        const QString name = advance().text.toString();
        if (!isOptional && peek().text == u"(")
            method(node, name);
        else if (node.op == Op::Variable && packages.contains(node.name))
            node = globalNamed(node.name + u'.' + name, node.offset);
        else
            wrap(
                node, {.op = Op::Select,
                       .offset = offset,
                       .name = unescapeField(name),
                       .value = makeString(name),
                       .isOptional = isOptional});
    }

    void method(Node &node, const QString &name)
    {
        const qsizetype offset = advance().offset;
        for (const Macro &macro : kMacros) {
            if (macro.name == name) {
                wrap(node, {macro.op, offset, name});
                return macroArguments(node, macro);
            }
        }
        if ((node.op == Op::Variable || node.op == Op::Local) &&
            findOverloads(node.name + u'.' + name)) {
            node = callOf(node.name + u'.' + name, offset);
        } else {
            wrap(node, callOf(name, offset));
            node.isMethod = true;
        }
        arguments(node);
    }

    void macroArguments(Node &node, const Macro &macro)
    {
        for (; node.variableCount < macro.maxVariables && peek().kind == Token::Kind::Name &&
               peek(1).text == u",";
             ++node.variableCount) {
            m_locals.append(advance().text);
            advance();
        }
        if (node.variableCount < macro.minVariables)
            reject(peek().offset, "argument must be a simple name");
        attach(node, expression());
        if (macro.mayFilter && take(u","))
            attach(node, expression());
        expect(u")");
        m_locals.resize(m_locals.size() - qsizetype(node.variableCount));
    }

    void arguments(Node &call)
    {
        if (take(u")"))
            return;
        do {
            attach(call, expression());
        } while (take(u","));
        expect(u")");
    }

    Node primary()
    {
        const qsizetype offset = peek().offset;
        const bool isNegative = isNegativeLiteralNext() && take(u"-");
        if (peek().kind == Token::Kind::Literal) {
            Value value = advance().value;
            if (value.tag == Tag::Int)
                value = makeInt(isNegative ? -value.number : value.number);
            return value.isError() ? reject(offset, "invalid int literal")
                                   : Node{.offset = offset, .value = value};
        }
        if (take(u"["))
            return aggregate({Op::List, offset}, u"]");
        if (take(u"{"))
            return aggregate({Op::Map, offset}, u"}");
        if (!take(u"("))
            return named();
        Node node = expression();
        expect(u")");
        return node;
    }

    Node aggregate(Node node, QStringView closing)
    {
        while (peek().text != closing) {
            const bool isOptional = take(u"?");
            if (node.op == Op::Map) {
                attach(node, expression());
                expect(u":");
            }
            Node item = expression();
            item.isOptionalEntry = isOptional;
            attach(node, std::move(item));
            if (!take(u","))
                break;
        }
        expect(closing);
        return node;
    }

    Node named()
    {
        const bool isGlobal = take(u".");
        if (peek().kind != Token::Kind::Name)
            return unexpected(u"an expression");
        const Token &token = advance();
        const QString name = token.text.toString();
        if (name == u"true" || name == u"false" || name == u"null")
            return {
                .offset = token.offset,
                .value = name == u"null" ? Value() : makeBool(name == u"true")};
        if (isReservedWord(name))
            return reject(token.offset, "reserved identifier: " + name);
        if (peek().text != u"(") {
            const qsizetype slot = isGlobal ? -1 : m_locals.lastIndexOf(token.text);
            if (slot < 0)
                return globalNamed(name, token.offset);
            return {.op = Op::Local, .offset = token.offset, .name = name, .slot = size_t(slot)};
        }
        Node call = callOf(name, advance().offset);
        arguments(call);
        if (name != u"has" || call.operands.size() != 1)
            return call;
        Node test = std::move(call.operands[0]);
        if (test.op != Op::Select || test.isOptional)
            return reject(test.offset, "invalid argument to has() macro");
        test.op = Op::Has;
        test.offset = call.offset;
        return test;
    }

    QString m_source;
    std::span<const Token> m_tokens;
    size_t m_at = 0;
    int m_depth = 0;
    QList<QStringView> m_locals;
    QString m_error;
};

} // namespace

Result<std::shared_ptr<const Node>> parseExpression(const QString &source, Budget &budget)
{
    QD_TRY_ASSIGN(tokens, tokenize(source, budget));
    return Parser(source, *tokens).run();
}

} // namespace qd::kube::cel
