// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/regex.h"
#include "shared/base/invalid.h"

#include <QScopedValueRollback>

namespace qd::kube::cel {
namespace {

constexpr char32_t kMaxCodePoint = 0x10ffff;
constexpr qint64 kPropertySteps = 1000;

/// Adds a POSIX or Perl class. False if the name is unknown.
bool addNamedClass(Regex::CharacterSet &set, QStringView name, bool isNegated)
{
    using namespace std::string_view_literals;
    // The ends of each range, in ascending order.
    static constexpr std::pair<QStringView, std::u16string_view> classes[] = {
        {u"d", u"09"},           {u"s", u"\t\n\f\r  "},
        {u"w", u"09AZ__az"},     {u"alnum", u"09AZaz"},
        {u"alpha", u"AZaz"},     {u"ascii", u"\0\x7f"sv},
        {u"blank", u"\t\t  "},   {u"cntrl", u"\0\x1f\x7f\x7f"sv},
        {u"digit", u"09"},       {u"graph", u"!~"},
        {u"lower", u"az"},       {u"print", u" ~"},
        {u"punct", u"!/:@[`{~"}, {u"space", u"\t\r  "},
        {u"upper", u"AZ"},       {u"word", u"09AZ__az"},
        {u"xdigit", u"09AFaf"}};
    for (const auto &[each, ends] : classes) {
        if (each != name)
            continue;
        char32_t gap = 0;
        for (size_t i = 0; i < ends.size(); i += 2) {
            if (!isNegated)
                set.ranges.emplace_back(ends[i], ends[i + 1]);
            else if (ends[i] > gap)
                set.ranges.emplace_back(gap, ends[i] - 1);
            gap = ends[i + 1] + 1;
        }
        if (isNegated)
            set.ranges.emplace_back(gap, kMaxCodePoint);
        return true;
    }
    return false;
}

/// Jumps are relative, so a part of a program can be copied. An error discards the rest of the
/// pattern, which ends every loop.
class RegexCompiler {
public:
    RegexCompiler(QStringView pattern, Budget &budget)
        : m_rest(pattern)
        , m_budget(budget)
    {
    }

    Result<std::shared_ptr<const Regex>> run()
    {
        if (!m_budget.spend(kStepsPerItem * (4 + m_rest.size())))
            reject("expression too large");
        Program program = alternatives();
        if (!m_rest.isEmpty())
            reject("unexpected )");
        if (m_error)
            return invalid(QStringLiteral("error parsing regexp: ") + m_error);
        return std::make_shared<const Regex>(std::move(program), std::move(m_sets));
    }

private:
    using Program = Regex::Program;
    using Code = Regex::Code;
    enum Flag { IgnoreCase = 1, MultiLine = 2, DotAll = 4, Ungreedy = 8 };
    struct Repetition {
        int min;
        int max; ///< negative: unbounded
    };

    bool has(Flag flag) const { return (m_flags & flag) != 0; }

    void reject(const char *why)
    {
        m_error = m_error ? m_error : why;
        m_rest = {};
    }

    bool take(QStringView text)
    {
        const bool isNext = m_rest.startsWith(text);
        m_rest = m_rest.sliced(isNext ? text.size() : 0);
        return isNext;
    }

    char32_t takeCharacter()
    {
        if (m_rest.isEmpty()) {
            reject("unexpected end of the expression");
            return 0;
        }
        qsizetype length = 0;
        const char32_t c = takeCodePoint(m_rest, length);
        m_rest = m_rest.sliced(length);
        return c;
    }

    /// For short constructs. `syntax` must be anchored.
    QRegularExpressionMatch takeMatch(const QRegularExpression &syntax)
    {
        m_budget.spend(2 * kStepsPerItem);
        auto match = syntax.match(m_rest.left(128).toString());
        m_rest = m_rest.sliced(match.capturedLength());
        return match;
    }

    void append(Program &program, const Program &part)
    {
        if (program.size() + part.size() > Regex::kMaxInstructions ||
            !m_budget.spend(1 + part.size() / 4))
            reject("expression too large");
        else
            program += part;
    }

    static Program single(Code code, qsizetype first = 0, qsizetype second = 0)
    {
        return Program(1, {code, int(first), int(second)});
    }

    Program consume(Regex::CharacterSet set)
    {
        set.ignoresCase = has(IgnoreCase);
        m_sets.push_back(std::move(set));
        return single(Code::Consume, std::ssize(m_sets) - 1);
    }

    Program alternatives()
    {
        Program program;
        std::vector<qsizetype> exits;
        Program branch = sequence();
        for (; take(u"|"); branch = sequence()) {
            append(program, single(Code::Fork, 1, branch.size() + 2) + branch);
            exits.push_back(program.size());
            program += single(Code::Fork);
        }
        append(program, branch);
        for (const qsizetype at : exits)
            program[at].first = program[at].second = int(program.size() - at);
        return program;
    }

    Program sequence()
    {
        Program program;
        while (!m_rest.isEmpty() && (m_isQuoting || (m_rest[0] != u'|' && m_rest[0] != u')'))) {
            if (!m_isQuoting && take(u"\\Q")) {
                m_isQuoting = !take(u"\\E");
                continue;
            }
            if (repetition())
                reject("missing argument to repetition operator");
            const Program item = atom();
            const auto count = repetition();
            append(program, count ? repeated(item, *count, take(u"?") != has(Ungreedy)) : item);
        }
        return program;
    }

    std::optional<Repetition> repetition()
    {
        static const QRegularExpression counted(R"(\A\{(\d{1,8})(?:,(\d{1,8})|(,))?\})");
        if (m_isQuoting)
            return std::nullopt;
        if (take(u"*"))
            return Repetition{0, -1};
        if (take(u"+"))
            return Repetition{1, -1};
        if (take(u"?"))
            return Repetition{0, 1};
        if (!m_rest.startsWith(u'{'))
            return std::nullopt;
        const auto match = takeMatch(counted);
        if (!match.hasMatch())
            return std::nullopt;
        const int min = match.captured(1).toInt();
        const int max = match.capturedLength(2) > 0 ? match.captured(2).toInt() : min;
        if (max < min || max > Regex::kMaxRepeat)
            reject("invalid repeat count");
        return Repetition{min, match.capturedLength(3) > 0 ? -1 : max};
    }

    Program repeated(const Program &item, Repetition count, bool isLazy)
    {
        const auto fork = [&](qsizetype more, qsizetype done) {
            return isLazy ? single(Code::Fork, done, more) : single(Code::Fork, more, done);
        };
        Program program;
        for (int i = 0; i < count.min && !m_error; ++i)
            append(program, item);
        if (count.max < 0 && count.min == 0)
            append(program, fork(1, item.size() + 2) + item);
        if (count.max < 0)
            append(program, fork(-item.size(), 1));
        for (int left = count.max - count.min; left > 0 && !m_error; --left)
            append(program, fork(1, left * (item.size() + 1)) + item);
        return program;
    }

    Program atom()
    {
        Regex::CharacterSet set;
        if (m_isQuoting) {
            const char32_t c = takeCharacter();
            set.ranges.emplace_back(c, c);
            m_isQuoting = !take(u"\\E");
            return consume(set);
        }
        const std::pair<QStringView, Code> assertions[] = {
            {u"^", has(MultiLine) ? Code::LineStart : Code::TextStart},
            {u"$", has(MultiLine) ? Code::LineEnd : Code::TextEnd},
            {u"\\A", Code::TextStart},
            {u"\\z", Code::TextEnd},
            {u"\\b", Code::Boundary},
            {u"\\B", Code::NoBoundary}};
        for (const auto &[text, assertion] : assertions) {
            if (take(text))
                return single(assertion);
        }
        if (take(u"("))
            return group();
        if (take(u"[")) {
            bracket(set);
        } else if (take(u".")) {
            set.isNegated = true;
            if (!has(DotAll))
                set.ranges.emplace_back(U'\n', U'\n');
        } else if (!escapedClass(set)) {
            const char32_t c = literal();
            set.ranges.emplace_back(c, c);
        }
        return consume(std::move(set));
    }

    Program group()
    {
        static const QRegularExpression options(R"(\A\?(?:P?<\w+>|([imsU]*)(?:-([imsU]+))?[:)]))");
        const QScopedValueRollback depth(m_depth, m_depth + 1);
        if (m_depth > Regex::kMaxGroupDepth)
            reject("expression nests too deeply");
        const int outerFlags = m_flags;
        if (m_rest.startsWith(u'?')) {
            const auto match = takeMatch(options);
            if (!match.hasMatch())
                reject("invalid or unsupported Perl syntax");
            for (const QChar letter : match.captured(1))
                m_flags |= 1 << QStringView(u"imsU").indexOf(letter);
            for (const QChar letter : match.captured(2))
                m_flags &= ~(1 << QStringView(u"imsU").indexOf(letter));
            if (match.captured().endsWith(u')'))
                return {};
        }
        Program program = alternatives();
        if (!take(u")"))
            reject("missing closing )");
        m_flags = outerFlags;
        return program;
    }

    void bracket(Regex::CharacterSet &set)
    {
        static const QRegularExpression posix(R"(\A\[:(\^?)(\w\w+):\])");
        set.isNegated = take(u"^");
        for (bool isFirst = true; !m_error && (isFirst || !take(u"]")); isFirst = false) {
            if (m_rest.startsWith(u"[:")) {
                if (const auto match = takeMatch(posix); match.hasMatch()) {
                    if (!addNamedClass(set, match.captured(2), match.capturedLength(1) > 0))
                        reject("invalid character class range");
                    continue;
                }
            }
            if (escapedClass(set))
                continue;
            const char32_t low = literal();
            const char32_t high = !m_rest.startsWith(u"-]") && take(u"-") ? literal() : low;
            if (high < low)
                reject("invalid character class range");
            set.ranges.emplace_back(low, high);
        }
    }

    bool escapedClass(Regex::CharacterSet &set)
    {
        static const QRegularExpression property(R"(\A\\[pP](?:[A-Z]|\{\^?\w+\}))");
        if (m_rest.size() < 2 || m_rest[0] != u'\\')
            return false;
        const QChar letter = m_rest[1].toLower();
        if (addNamedClass(set, QStringView(&letter, 1), m_rest[1].isUpper()))
            return take(m_rest.first(2));
        if (letter != u'p')
            return false;
        const QString text = takeMatch(property).captured();
        if (text.isEmpty() || !m_budget.spend(kPropertySteps) ||
            !set.properties.emplace_back(text).isValid())
            reject("invalid character class range");
        return true;
    }

    char32_t literal()
    {
        static const QRegularExpression numeric(
            R"(\A(?:x(?|([[:xdigit:]]{2})|\{([[:xdigit:]]{1,6})\})|[0-7]{2,3}|0))");
        if (!take(u"\\"))
            return takeCharacter();
        if (const auto match = takeMatch(numeric); match.hasMatch())
            return match.capturedLength(1) > 0 ? match.captured(1).toUInt(nullptr, 16)
                                               : match.captured().toUInt(nullptr, 8);
        const char32_t c = takeCharacter();
        if (const size_t i = std::u32string_view(U"afnrtv").find(c); i != std::u32string_view::npos)
            return U"\a\f\n\r\t\v"[i];
        if (c >= 128 || QChar::isLetterOrNumber(c))
            reject("invalid escape sequence");
        return c;
    }

    QStringView m_rest;
    Budget &m_budget;
    std::vector<Regex::CharacterSet> m_sets;
    const char *m_error = nullptr;
    int m_flags = 0;
    int m_depth = 0;
    bool m_isQuoting = false; ///< between \Q and \E
};

} // namespace

Result<std::shared_ptr<const Regex>> Regex::compile(const QString &pattern, Budget &budget)
{
    return RegexCompiler(pattern, budget).run();
}

} // namespace qd::kube::cel
