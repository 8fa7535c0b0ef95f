// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/budget.h"
#include "shared/base/result.h"

#include <QRegularExpression>
#include <optional>
#include <vector>

namespace qd::kube::cel {

/// A regular expression in RE2's syntax. It is matched without backtracking, so a search takes at
/// most one step for each instruction and character. PCRE has no such bound.
class Regex {
public:
    static constexpr qsizetype kMaxInstructions = 50'000;
    static constexpr int kMaxRepeat = 1000;
    static constexpr int kMaxGroupDepth = 100;

    struct CharacterSet {
        std::vector<std::pair<char32_t, char32_t>> ranges = {};
        std::vector<QRegularExpression> properties = {}; ///< \p{...}, for which Qt has the tables
        bool isNegated = false;
        bool ignoresCase = false;
    };

    enum class Code { Consume, Fork, TextStart, TextEnd, LineStart, LineEnd, Boundary, NoBoundary };

    struct Instruction {
        Code code;
        /// Consume: the index of the set. Fork: the distances to the preferred and the other
        /// target.
        int first = 0;
        int second = 0;
    };
    /// It has matched when it runs past its end.
    using Program = QList<Instruction>;

    struct Match {
        qsizetype start;
        qsizetype end;
    };

    Regex(Program program, std::vector<CharacterSet> sets)
        : m_program(std::move(program))
        , m_sets(std::move(sets))
    {
    }

    /// Errors are code::badInput.
    static Result<std::shared_ptr<const Regex>> compile(const QString &pattern, Budget &budget);
    /// The leftmost match that starts at or after the offset, with Perl's preferences.
    std::optional<Match> search(QStringView text, qsizetype from, Budget &budget) const;

private:
    Program m_program;
    std::vector<CharacterSet> m_sets;
};

/// Reads the code point at an offset before the end, and advances the offset.
char32_t takeCodePoint(QStringView text, qsizetype &at);

} // namespace qd::kube::cel
