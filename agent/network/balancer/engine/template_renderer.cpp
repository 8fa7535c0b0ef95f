// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/template_renderer.h"

#include "agent/network/balancer/engine/template_lexer.h"
#include "agent/network/balancer/engine/template_syntax.h"
#include "shared/base/invalid.h"

#include <QScopeGuard>
#include <span>

namespace qd::balancer {
namespace {

Result<void> checkArguments(const QByteArray &parameters, const QVariantList &arguments)
{
    const bool repeats = parameters.endsWith('*');
    const bool hasOptional = repeats || parameters.endsWith('?');
    const qsizetype count = parameters.size() - hasOptional;
    if (arguments.size() < count - hasOptional || (arguments.size() > count && !repeats))
        return invalid(QStringLiteral("wrong number of arguments: %1").arg(arguments.size()));
    for (qsizetype i = 0; i < arguments.size(); ++i) {
        const char letter = parameters[qMin(i, count - 1)];
        const QVariant wanted = letter == 's'   ? QVariant("")
                                : letter == 'i' ? QVariant(0LL)
                                                : QVariant(QVariantList());
        if (letter != 'a' && arguments[i].typeId() != wanted.typeId())
            return invalid(
                QStringLiteral("argument %1 is a %2; expected a %3")
                    .arg(QString::number(i + 1), kindOfValue(arguments[i]), kindOfValue(wanted)));
    }
    return {};
}

/// After the first error nothing more is evaluated.
class TemplateRenderer {
public:
    TemplateRenderer(const Templates &templates, const TemplateFunctions &functions)
        : m_templates(templates)
        , m_functions(functions)
    {
    }

    Result<QString> run(const QVariant &data)
    {
        callTemplate({}, data);
        if (m_error)
            return fail(*m_error);
        return std::move(m_out);
    }

private:
    using Kind = Statement::Kind;

    QVariant reject(const QString &message)
    {
        if (!m_error)
            m_error = failAtLine(m_line, message).value();
        return {};
    }

    /// Whether the rendering may go on after this much more work.
    bool spend(qint64 steps)
    {
        if ((m_steps += steps) > kMaxTemplateSteps)
            reject(QStringLiteral("the template takes more than %1 steps").arg(kMaxTemplateSteps));
        return !m_error;
    }

    void write(const QString &text)
    {
        if (m_out.size() + text.size() > kMaxRenderedSize)
            reject(QStringLiteral("the output is larger than %1 MiB").arg(kMaxRenderedSize >> 20));
        else
            m_out += text;
    }

    void callTemplate(const QString &name, const QVariant &dot)
    {
        const auto found = m_templates.find(name);
        if (found == m_templates.end())
            return void(reject(QStringLiteral("template \"%1\" not defined").arg(name)));
        auto outer = std::exchange(m_variables, {{"$", dot}});
        runAll(found->second, dot);
        m_variables = std::move(outer);
    }

    /// Returns Break or Continue if one of them ended the statements.
    std::optional<Kind> runAll(const std::vector<Statement> &statements, const QVariant &dot)
    {
        const auto depth = qScopeGuard([this] { --m_depth; });
        if (++m_depth > 2 * kMaxTemplateDepth)
            reject("templates call each other too deeply");
        for (const Statement &statement : statements) {
            if (!spend(1))
                return Kind::Break;
            m_line = statement.line;
            if (const auto jump = runOne(statement, dot))
                return jump;
        }
        return {};
    }

    std::optional<Kind> runOne(const Statement &statement, const QVariant &dot)
    {
        if (statement.kind == Kind::Break || statement.kind == Kind::Continue)
            return statement.kind;
        const qsizetype scope = m_variables.size();
        const QVariant value = evaluate(statement.pipeline, dot);
        std::optional<Kind> jump;
        switch (statement.kind) {
        case Kind::Text:
            write(statement.text);
            return {};
        case Kind::Action:
            if (statement.pipeline.variables.isEmpty())
                write(value.isNull() ? QStringLiteral("<no value>") : formatValue(value));
            return {};
        case Kind::Call:
            callTemplate(statement.text, value);
            break;
        case Kind::Range:
            jump = runRange(statement, value, dot);
            break;
        default:
            jump = isTruthy(value)
                       ? runAll(statement.body, statement.kind == Kind::With ? value : dot)
                       : runAll(statement.otherwise, dot);
        }
        m_variables.resize(scope);
        return jump;
    }

    std::optional<Kind> runRange(const Statement &loop, const QVariant &over, const QVariant &dot)
    {
        const bool isMap = over.typeId() == QMetaType::QVariantMap;
        if (!isMap && over.typeId() != QMetaType::QVariantList && !over.isNull())
            reject("cannot range over a " + kindOfValue(over));
        const QStringList keys = over.toMap().keys();
        const QVariantList items = isMap ? over.toMap().values() : over.toList();
        if (items.isEmpty() || !spend(keys.size()))
            return runAll(loop.otherwise, dot);
        const QStringList &names = loop.pipeline.variables;
        const qsizetype scope = m_variables.size();
        for (qint64 i = 0; i < items.size() && spend(1); ++i) {
            if (names.size() == 2)
                assign(names.first(), isMap ? QVariant(keys[i]) : QVariant(i));
            if (!names.isEmpty())
                assign(names.last(), items[i]);
            const auto jump = runAll(loop.body, items[i]);
            m_variables.resize(scope);
            if (jump == Kind::Break)
                break;
        }
        return {};
    }

    QVariant *variable(const QString &name)
    {
        spend(m_variables.size() / 16);
        for (auto each = m_variables.rbegin(); each != m_variables.rend(); ++each) {
            if (each->first == name)
                return &each->second;
        }
        reject("undefined variable " + name);
        return nullptr;
    }

    void assign(const QString &name, const QVariant &value)
    {
        if (QVariant *const found = variable(name))
            *found = value;
    }

    QVariant evaluate(const Pipeline &pipeline, const QVariant &dot)
    {
        std::optional<QVariant> value;
        for (const std::vector<Term> &command : pipeline.commands) {
            const Term &head = command.front();
            if (head.kind == Term::Kind::Function && head.fields.isEmpty())
                value = callFunction(head.name, std::span(command).subspan(1), value, dot);
            else if (command.size() > 1 || value)
                value = reject("only a function can take arguments");
            else
                value = evaluate(head, dot);
        }
        for (const QString &name : pipeline.variables) {
            if (pipeline.declares)
                m_variables.append({name, *value});
            else
                assign(name, *value);
        }
        return value.value_or(QVariant());
    }

    QVariant evaluate(const Term &term, const QVariant &dot)
    {
        QVariant value = term.kind == Term::Kind::Dot ? dot : term.literal;
        if (term.kind == Term::Kind::Group)
            value = evaluate(term.group, dot);
        else if (term.kind == Term::Kind::Function)
            value = callFunction(term.name, {}, std::nullopt, dot);
        else if (const QVariant *found = term.name.isEmpty() ? nullptr : variable(term.name))
            value = *found;
        for (const QString &field : term.fields) {
            if (value.canConvert<KeyValue>() && (field == u"Key" || field == u"Value"))
                value =
                    field == u"Key" ? value.value<KeyValue>().key : value.value<KeyValue>().value;
            else if (value.typeId() == QMetaType::QVariantMap || value.isNull())
                value = value.toMap().value(field);
            else
                return reject(
                    QStringLiteral("a %1 has no field %2").arg(kindOfValue(value), field));
        }
        return value;
    }

    QVariant callFunction(
        const QString &name, std::span<const Term> terms, const std::optional<QVariant> &piped,
        const QVariant &dot)
    {
        QVariantList arguments;
        for (const Term &term : terms) {
            arguments.append(evaluate(term, dot));
            if (name == (isTruthy(arguments.last()) ? u"or" : u"and"))
                return arguments.last();
        }
        if (piped)
            arguments.append(*piped);
        for (const QVariant &argument : std::as_const(arguments))
            spend(
                1 +
                (argument.typeId() == QMetaType::QString ? argument.toString().size() / 64 : 0));
        if (!spend(1))
            return {};
        const TemplateFunction &function = *m_functions.constFind(name);
        const auto result = checkArguments(function.parameters, arguments).and_then([&] {
            return function.call(arguments);
        });
        if (!result)
            return reject(name + ": " + result.error().text());
        const qsizetype size = result->typeId() == QMetaType::QString ? result->toString().size()
                                                                      : 8 * result->toList().size();
        if (size > kMaxRenderedSize)
            return reject(name + ": the result is too large");
        spend(size / 64);
        return *result;
    }

    const Templates &m_templates;
    const TemplateFunctions &m_functions;
    QList<std::pair<QString, QVariant>> m_variables;
    QString m_out;
    int m_line = 1;
    int m_depth = 0;
    qint64 m_steps = 0;
    std::optional<Error> m_error;
};

} // namespace

Result<QString>
renderTemplate(const QString &text, const TemplateFunctions &functions, const QVariant &data)
{
    TemplateFunctions all = builtinFunctions();
    all.insert(functions);
    QD_TRY_ASSIGN(templates, parseTemplate(text, all.keys()));
    return TemplateRenderer(*templates, all).run(data);
}

} // namespace qd::balancer
