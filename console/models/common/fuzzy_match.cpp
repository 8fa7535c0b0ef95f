// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/fuzzy_match.h"

#include <algorithm>

namespace qd::models {
namespace {

constexpr int kWholeTextScore = 1000;
constexpr int kWholeNameScore = 900;
constexpr int kPrefixScore = 800;
constexpr int kWordStartScore = 700;
constexpr int kSubstringScore = 500;
constexpr int kSubsequenceScore = 350;
constexpr int kWholeWordBonus = 40;
constexpr int kGapPenalty = 30;
constexpr qsizetype kMaxLengthPenalty = 50;

QChar foldedChar(QChar c)
{
    if (c.unicode() >= 0x80)
        return c.toLower();
    return c >= u'A' && c <= u'Z' ? QChar(c.unicode() + ('a' - 'A')) : c;
}

bool isWordStart(QStringView text, qsizetype at)
{
    return at == 0 || !text[at - 1].isLetterOrNumber() || !text[at].isLetterOrNumber();
}

int substringScore(QStringView text, qsizetype from, qsizetype end)
{
    if (end - from == text.size())
        return kWholeTextScore;
    const bool startsName = from == 0 || text[from - 1] == u'/';
    const bool endsName = end == text.size() || QStringView(u".:@").contains(text[end]);
    if (startsName && endsName)
        return kWholeNameScore;
    if (!isWordStart(text, from))
        return kSubstringScore;
    const int bonus = end == text.size() || !text[end].isLetterOrNumber() ? kWholeWordBonus : 0;
    return (from == 0 ? kPrefixScore : kWordStartScore) + bonus;
}

int fuzzyWordScore(QStringView word, QStringView text)
{
    int best = FuzzyMatcher::kNoMatch;
    for (qsizetype from = 0; from + word.size() <= text.size(); ++from) {
        if (foldedChar(text[from]) != word[0])
            continue;
        qsizetype matched = 1;
        qsizetype previous = from;
        int gaps = 0;
        for (qsizetype at = from + 1; at < text.size() && matched < word.size(); ++at) {
            if (foldedChar(text[at]) != word[matched])
                continue;
            gaps += at > previous + 1 ? 1 : 0;
            previous = at;
            ++matched;
        }
        if (matched < word.size())
            break; // no later start can match either
        if (gaps == 0)
            best = std::max(best, substringScore(text, from, previous + 1));
        else if (isWordStart(text, from))
            best = std::max({best, 0, kSubsequenceScore - gaps * kGapPenalty});
    }
    return best;
}

} // namespace

FuzzyMatcher::FuzzyMatcher(const QString &query)
    : m_tooLong(query.size() > kMaxQueryLength)
{
    if (m_tooLong)
        return;
    QString folded = query.simplified();
    std::transform(folded.begin(), folded.end(), folded.begin(), foldedChar);
    m_words = folded.split(u' ', Qt::SkipEmptyParts);
}

int FuzzyMatcher::score(QStringView text) const
{
    if (m_words.isEmpty())
        return m_tooLong ? kNoMatch : 0;
    int sum = 0;
    qsizetype unmatched = text.size() + 1;
    for (const QString &word : m_words) {
        const int score = fuzzyWordScore(word, text);
        if (score == kNoMatch)
            return kNoMatch;
        sum += score;
        unmatched -= word.size() + 1;
    }
    const qsizetype penalty = std::clamp<qsizetype>(unmatched, 0, kMaxLengthPenalty);
    return std::max(0, int(sum / m_words.size() - penalty));
}

} // namespace qd::models
