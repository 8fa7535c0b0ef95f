// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/template_lexer.h"
#include "agent/network/balancer/engine/template_syntax.h"
#include "shared/os/text_file.h"

#include <QScopeGuard>

namespace qd::balancer {
namespace {

/// After the first error every lexeme reads as End, so all loops finish.
class TemplateParser {
public:
    TemplateParser(std::vector<Lexeme> lexemes, QStringList functions)
        : m_lexemes(std::move(lexemes))
        , m_functions(std::move(functions))
    {
    }

    Result<Templates> run()
    {
        std::vector<Statement> main = statements();
        if (peek().kind != Kind::End)
            unexpected();
        if (m_error)
            return fail(*m_error);
        m_templates[QString()] = std::move(main);
        return std::move(m_templates);
    }

private:
    using Kind = Lexeme::Kind;

    const Lexeme &peek(size_t ahead = 0) const
    {
        return m_error ? m_lexemes.back() : m_lexemes[std::min(m_at + ahead, m_lexemes.size() - 1)];
    }
    bool sees(Kind kind, QStringView text, size_t ahead = 0) const
    {
        return peek(ahead).kind == kind && peek(ahead).text == text;
    }
    bool accept(Kind kind, QStringView text)
    {
        const bool found = sees(kind, text);
        m_at += found;
        return found;
    }
    void expect(Kind kind, QStringView text)
    {
        if (!accept(kind, text))
            unexpected(QStringLiteral("; expected ") + text.toString());
    }
    void reject(const QString &message)
    {
        if (!m_error)
            m_error = failAtLine(peek().line, message).value();
    }
    void unexpected(const QString &hint = {})
    {
        const QString found = peek().kind == Kind::End ? "end of file" : u'"' + peek().text + u'"';
        reject("unexpected " + found + hint);
    }
    auto descend()
    {
        if (++m_depth > kMaxTemplateDepth)
            reject(QStringLiteral("nested more than %1 levels deep").arg(kMaxTemplateDepth));
        return qScopeGuard([this] { --m_depth; });
    }

    std::vector<Statement> statements()
    {
        std::vector<Statement> out;
        while (peek().kind != Kind::End && !sees(Kind::Word, u"end") && !sees(Kind::Word, u"else"))
            out.push_back(statement());
        return out;
    }

    Statement statement()
    {
        Statement out{Statement::Kind::Text, peek().line};
        if (peek().kind == Kind::Text) {
            out.text = m_lexemes[m_at++].text;
        } else if (accept(Kind::Word, u"if")) {
            block(Statement::Kind::If, out);
        } else if (accept(Kind::Word, u"with")) {
            block(Statement::Kind::With, out);
        } else if (accept(Kind::Word, u"range")) {
            block(Statement::Kind::Range, out);
        } else if (accept(Kind::Word, u"define")) {
            const QString name = templateName();
            expect(Kind::Close, u"}}");
            definition(name);
        } else if (sees(Kind::Word, u"template") || sees(Kind::Word, u"block")) {
            const bool defines = m_lexemes[m_at++].text == u"block";
            out.kind = Statement::Kind::Call;
            out.text = templateName();
            if (peek().kind != Kind::Close)
                out.pipeline = pipeline(0);
            expect(Kind::Close, u"}}");
            if (defines)
                definition(out.text);
        } else if (sees(Kind::Word, u"break") || sees(Kind::Word, u"continue")) {
            out.kind = peek().text == u"break" ? Statement::Kind::Break : Statement::Kind::Continue;
            if (m_loops == 0)
                reject("{{" + peek().text + "}} outside {{range}}");
            ++m_at;
            expect(Kind::Close, u"}}");
        } else {
            out.kind = Statement::Kind::Action;
            out.pipeline = pipeline(1);
            expect(Kind::Close, u"}}");
        }
        return out;
    }

    void block(Statement::Kind kind, Statement &out)
    {
        const auto depth = descend();
        const bool loops = kind == Statement::Kind::Range;
        out.kind = kind;
        out.pipeline = pipeline(loops ? 2 : 1);
        expect(Kind::Close, u"}}");
        m_loops += loops;
        out.body = statements();
        m_loops -= loops;
        if (accept(Kind::Word, u"else")) {
            if (!loops && sees(Kind::Word, kind == Statement::Kind::If ? u"if" : u"with"))
                return out.otherwise.push_back(statement()); // shares this block's {{end}}
            expect(Kind::Close, u"}}");
            out.otherwise = statements();
        }
        expect(Kind::Word, u"end");
        expect(Kind::Close, u"}}");
    }

    void definition(const QString &name)
    {
        const auto depth = descend();
        const int loops = std::exchange(m_loops, 0);
        m_templates[name] = statements();
        m_loops = loops;
        expect(Kind::Word, u"end");
        expect(Kind::Close, u"}}");
    }

    QString templateName()
    {
        QString name = peek().kind == Kind::String ? string() : QString();
        if (name.isEmpty())
            unexpected("; expected a template name in quotes");
        return name;
    }

    QString string()
    {
        const auto text = unquoteGoString(peek().text);
        if (!text)
            reject(text.error().message);
        ++m_at;
        return text.value_or(QString());
    }

    Pipeline pipeline(int maxVariables)
    {
        Pipeline out;
        const bool hasPair = sees(Kind::Symbol, u",", 1) && peek(2).kind == Kind::Variable;
        const int count = hasPair ? 2 : 1;
        out.declares = sees(Kind::Symbol, u":=", 2 * count - 1);
        if (peek().kind == Kind::Variable && count <= maxVariables &&
            (out.declares || sees(Kind::Symbol, u"=", 2 * count - 1))) {
            for (int i = 0; i < count; ++i, m_at += 2)
                out.variables.append(peek().text);
        }
        do {
            std::vector<Term> &command = out.commands.emplace_back();
            do
                command.push_back(term());
            while (peek().isSpaced && peek().kind != Kind::Close && !sees(Kind::Symbol, u"|") &&
                   !sees(Kind::Symbol, u")"));
        } while (accept(Kind::Symbol, u"|"));
        return out;
    }

    Term term()
    {
        Term out;
        const Lexeme first = peek();
        if (first.kind == Kind::String)
            return {Term::Kind::Literal, string()};
        if (first.kind == Kind::Number)
            return {Term::Kind::Literal, number()};
        if (accept(Kind::Word, u"true") || accept(Kind::Word, u"false"))
            return {Term::Kind::Literal, first.text == u"true"};
        if (accept(Kind::Word, u"nil"))
            return {Term::Kind::Literal};
        if (accept(Kind::Field, u"."))
            return out;
        if (accept(Kind::Symbol, u"(")) {
            const auto depth = descend();
            out.kind = Term::Kind::Group;
            out.group = pipeline(1);
            expect(Kind::Symbol, u")");
        } else if (first.kind == Kind::Field) {
            out.fields.append(m_lexemes[m_at++].text.mid(1));
        } else if (first.kind == Kind::Variable || first.kind == Kind::Word) {
            out.kind = first.kind == Kind::Word ? Term::Kind::Function : Term::Kind::Variable;
            out.name = first.text;
            if (first.kind == Kind::Word && !m_functions.contains(out.name))
                reject(QStringLiteral("function \"%1\" not defined").arg(out.name));
            ++m_at;
        } else {
            unexpected("; expected a value");
        }
        while (peek().kind == Kind::Field && !peek().isSpaced && peek().text.size() > 1)
            out.fields.append(m_lexemes[m_at++].text.mid(1));
        return out;
    }

    QVariant number()
    {
        const QString text = QString(peek().text).remove(u'_');
        bool ok = false;
        QVariant out = text.toLongLong(&ok, 0);
        if (!ok && (text.contains(u'.') || text.contains(u'e', Qt::CaseInsensitive)))
            out = text.toDouble(&ok);
        if (!ok)
            reject(QStringLiteral("invalid number \"%1\"").arg(text));
        ++m_at;
        return out;
    }

    std::vector<Lexeme> m_lexemes;
    QStringList m_functions;
    size_t m_at = 0;
    int m_depth = 0;
    int m_loops = 0;
    Templates m_templates;
    std::optional<Error> m_error;
};

} // namespace

Result<Templates> parseTemplate(const QString &text, const QStringList &functions)
{
    if (text.size() > kMaxTemplateBytes)
        return fail(sizeLimitError(kMaxTemplateBytes));
    auto lexemes = lexTemplate(text);
    QD_TRY(lexemes);
    return TemplateParser(std::move(*lexemes), functions).run();
}

} // namespace qd::balancer
