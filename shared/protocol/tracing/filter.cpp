// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/tracing/filter.h"

#include <QRegularExpression>
#include <algorithm>

namespace qd::tracing {
namespace {

using Traced = const api::TraceRecord &;

/// A field has no value where it does not apply, and two for the ends of a connection.
struct FilterField {
    const char *name;
    QStringList (*values)(Traced);
    bool isNumber = false;
    const char *choices = "";
};

QStringList present(const QString &value)
{
    return value.isEmpty() ? QStringList() : QStringList{value};
}

template <auto Member>
QStringList numberField(Traced record)
{
    return {QString::number(record.*Member)};
}

template <auto Member>
QStringList textField(Traced record)
{
    return present(record.*Member);
}

QStringList endpointParts(Traced record, int first, int last)
{
    QStringList parts;
    for (const QString &end : record.target.split(QStringLiteral("->"))) {
        if (record.type == u"connection")
            parts.append(end.section(u':', first, last));
    }
    return parts;
}

QStringList descriptorType(Traced record)
{
    if (record.type == u"connection")
        return present(record.target.count(u':') == 2 ? "ipv4" : "ipv6");
    return present(record.type == u"open" ? "file" : "");
}

constexpr FilterField kFilterFields[] = {
    {"container.id", textField<&api::TraceRecord::containerId>},
    {"container.name", textField<&api::TraceRecord::container>},
    {"evt.failed", [](Traced r) { return present(r.result < 0 ? "true" : "false"); }, false,
     "true false"},
    {"evt.type", textField<&api::TraceRecord::type>, false, "execve chdir open process connection"},
    {"fd.ip", [](Traced r) { return endpointParts(r, 0, -2); }},
    {"fd.name", textField<&api::TraceRecord::target>},
    {"fd.port", [](Traced r) { return endpointParts(r, -1, -1); }, true},
    {"fd.type", descriptorType, false, "file ipv4 ipv6"},
    {"proc.args", [](Traced r) { return present(r.command.section(u' ', 1)); }},
    {"proc.cmdline", textField<&api::TraceRecord::command>},
    {"proc.name", textField<&api::TraceRecord::name>},
    {"proc.pid", numberField<&api::TraceRecord::pid>, true},
    {"proc.ppid", numberField<&api::TraceRecord::ppid>, true},
    {"proc.vpid", numberField<&api::TraceRecord::vpid>, true},
    {"user.name", [](Traced r) { return present(userName(r)); }},
    {"user.uid", numberField<&api::TraceRecord::uid>, true}};

tl::unexpected<Error> filterError(const QString &reason)
{
    return fail(code::badInput, "filter error: " + reason);
}

bool satisfies(const QString &value, const QString &comparison, const QStringList &operands)
{
    if (comparison == u"exists")
        return true;
    if (comparison == u"contains")
        return value.contains(operands.first());
    if (comparison.startsWith(u'<') || comparison.startsWith(u'>')) {
        const qint64 left = value.toLongLong();
        const qint64 right = operands.first().toLongLong();
        return left == right ? comparison.endsWith(u'=')
                             : (left < right) == comparison.startsWith(u'<');
    }
    return operands.contains(value);
}

class FilterParser {
public:
    explicit FilterParser(const QString &text)
    {
        static const QRegularExpression token(R"re("[^"]*"|'[^']*'|[!<>]=|[^\s()=!<>,"']+|\S)re");
        for (auto matches = token.globalMatch(text); matches.hasNext();)
            m_tokens.append(matches.next().captured());
    }

    Result<Filter> parse()
    {
        if (m_tokens.isEmpty())
            return Filter([](Traced) { return true; });
        auto filter = sequence(true, 0);
        if (filter && !m_tokens.isEmpty())
            return filterError("expected \"and\" or \"or\" before " + m_tokens.first());
        return filter;
    }

private:
    QString take() { return m_tokens.isEmpty() ? QString() : m_tokens.takeFirst(); }
    bool accept(QStringView word) { return m_tokens.value(0) == word && !take().isEmpty(); }

    /// Terms joined by "or", each of which is terms joined by "and".
    Result<Filter> sequence(bool isOr, int depth)
    {
        std::vector<Filter> terms;
        do {
            auto next = isOr ? sequence(false, depth) : term(depth);
            QD_TRY(next);
            terms.push_back(std::move(*next));
        } while (accept(isOr ? u"or" : u"and"));
        return Filter([terms = std::move(terms), isOr](Traced record) {
            const auto decides = [&](const Filter &one) { return one(record) == isOr; };
            return std::ranges::any_of(terms, decides) == isOr;
        });
    }

    Result<Filter> term(int depth)
    {
        if (depth > kMaxFilterDepth)
            return fail(
                code::limit, QStringLiteral("filter error: more than %1 levels of nesting")
                                 .arg(kMaxFilterDepth));
        if (accept(u"not")) {
            return term(depth + 1).map([](const Filter &inner) {
                return Filter([inner](Traced record) { return !inner(record); });
            });
        }
        if (!accept(u"("))
            return comparison();
        auto inner = sequence(true, depth + 1);
        if (inner && !accept(u")"))
            return filterError("expected )");
        return inner;
    }

    Result<QString> operand(const FilterField &field)
    {
        const QString name = field.name;
        QString word = take();
        if (word.size() > 1 && (word.startsWith(u'"') || word.startsWith(u'\'')))
            word = word.sliced(1).chopped(1);
        else if (word.isEmpty() || QStringLiteral("()=!<>,\"'").contains(word.front()))
            return filterError("expected a value for " + name);
        bool isNumber = false;
        const qint64 number = word.toLongLong(&isNumber);
        if (field.isNumber && !isNumber)
            return filterError(name + " needs a number, not " + word);
        const QStringList choices = QString(field.choices).split(u' ', Qt::SkipEmptyParts);
        if (!choices.isEmpty() && !choices.contains(word))
            return filterError(QStringLiteral("%1 is never %2. Available: %3")
                                   .arg(name, word, choices.join(", ")));
        return field.isNumber ? QString::number(number) : word;
    }

    Result<Filter> comparison()
    {
        const QString name = take();
        const qsizetype index = filterFields().indexOf(name);
        if (index < 0)
            return filterError(QStringLiteral("unknown field \"%1\". Available: %2")
                                   .arg(name, filterFields().join(", ")));
        const FilterField &field = kFilterFields[index];
        const QString how = take();
        if (!QStringLiteral("= != < <= > >= contains in exists").split(u' ').contains(how))
            return filterError("unrecognized comparison operator after " + name);
        if (!field.isNumber && (how.startsWith(u'<') || how.startsWith(u'>')))
            return filterError(name + " is not a number, so it cannot be compared with " + how);
        const bool isList = how == u"in";
        if (isList && !accept(u"("))
            return filterError("expected ( after in");
        QStringList operands;
        for (bool more = how != u"exists"; more; more = isList && accept(u",")) {
            QD_TRY_ASSIGN(value, operand(field));
            operands.append(*value);
        }
        if (isList && !accept(u")"))
            return filterError("expected )");
        return Filter([read = field.values, how, operands](Traced record) {
            const QStringList values = read(record);
            const auto matches = [&](const QString &one) { return satisfies(one, how, operands); };
            return !values.isEmpty() && std::ranges::any_of(values, matches) == (how != u"!=");
        });
    }

    QStringList m_tokens;
};

} // namespace

Result<Filter> parseFilter(const QString &text)
{
    if (text.size() > kMaxFilterLength)
        return fail(
            code::limit,
            QStringLiteral("filter error: longer than %1 characters").arg(kMaxFilterLength));
    return FilterParser(text).parse();
}

QStringList filterFields()
{
    QStringList names;
    for (const FilterField &field : kFilterFields)
        names.append(field.name);
    return names;
}

QString userName(const api::TraceRecord &record)
{
    return record.uid == 0 ? QStringLiteral("root") : QString::number(record.uid);
}

bool isEvent(const api::TraceRecord &record)
{
    return record.type != u"process" && record.type != u"connection";
}

} // namespace qd::tracing
