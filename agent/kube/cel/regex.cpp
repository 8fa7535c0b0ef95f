// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/regex.h"

namespace qd::kube::cel {
namespace {

constexpr qint64 kInstructionsPerStep = 4;

bool isListedIn(const Regex::CharacterSet &set, char32_t c, qint64 &work)
{
    work += 1 + std::ssize(set.ranges) / 4 + 32 * std::ssize(set.properties);
    for (const auto &[low, high] : set.ranges) {
        if (c >= low && c <= high)
            return true;
    }
    for (const QRegularExpression &property : set.properties) {
        if (QString::fromUcs4(&c, 1).contains(property))
            return true;
    }
    return false;
}

bool isInSet(const Regex::CharacterSet &set, char32_t c, qint64 &work)
{
    return set.isNegated != (isListedIn(set, c, work) ||
                             (set.ignoresCase && (isListedIn(set, QChar::toLower(c), work) ||
                                                  isListedIn(set, QChar::toUpper(c), work))));
}

bool assertionHolds(Regex::Code code, QStringView text, qsizetype at)
{
    using enum Regex::Code;
    const auto isWord = [&](qsizetype i) {
        return i >= 0 && i < text.size() && text[i].unicode() < 128 &&
               (text[i].isLetterOrNumber() || text[i] == u'_');
    };
    if (code == TextStart || code == LineStart)
        return at == 0 || (code == LineStart && text[at - 1] == u'\n');
    if (code == TextEnd || code == LineEnd)
        return at == text.size() || (code == LineEnd && text[at] == u'\n');
    return (isWord(at - 1) != isWord(at)) == (code == Boundary);
}

} // namespace

char32_t takeCodePoint(QStringView text, qsizetype &at)
{
    const QChar first = text[at++];
    if (first.isHighSurrogate() && at < text.size() && text[at].isLowSurrogate())
        return QChar::surrogateToUcs4(first, text[at++]);
    return first.unicode();
}

std::optional<Regex::Match> Regex::search(QStringView text, qsizetype from, Budget &budget) const
{
    struct Thread {
        int next;
        qsizetype start;
    };
    std::vector<Thread> stack;     // the preferred thread is on top
    std::vector<Thread> survivors; // the preferred thread is first
    std::vector<qsizetype> visitedAt(m_program.size(), -1);
    std::optional<Match> match;
    const bool isAnchored = !m_program.isEmpty() && m_program[0].code == Code::TextStart;
    budget.spend(2 * kStepsPerItem + m_program.size() / 64);
    for (qsizetype at = from, after = from;; at = after) {
        const bool isEnd = at == text.size();
        const char32_t c = isEnd ? 0 : takeCodePoint(text, after);
        qint64 work = kInstructionsPerStep;
        if (!match)
            survivors.push_back({0, at});
        stack.assign(survivors.rbegin(), survivors.rend());
        survivors.clear();
        while (!stack.empty() && ++work / kInstructionsPerStep <= budget.steps) {
            const auto [index, start] = stack.back();
            stack.pop_back();
            if (index == m_program.size()) {
                match = {start, at};
                break;
            }
            if (std::exchange(visitedAt[index], at) == at)
                continue;
            const Instruction &instruction = m_program[index];
            if (instruction.code == Code::Fork) {
                stack.push_back({index + instruction.second, start});
                stack.push_back({index + instruction.first, start});
            } else if (instruction.code != Code::Consume) {
                if (assertionHolds(instruction.code, text, at))
                    stack.push_back({index + 1, start});
            } else if (!isEnd && isInSet(m_sets[instruction.first], c, work)) {
                survivors.push_back({index + 1, start});
            }
        }
        if (!budget.spend(work / kInstructionsPerStep))
            return std::nullopt;
        if (isEnd || (survivors.empty() && (match || isAnchored)))
            return match;
    }
}

} // namespace qd::kube::cel
