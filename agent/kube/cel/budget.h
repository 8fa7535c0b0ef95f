// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace qd::kube::cel {

/// A step is about the work of evaluating one operator.
inline constexpr qint64 kMaxExpressionSteps = 1'000'000;
inline constexpr qint64 kMaxSessionSteps = 2'000'000;
inline constexpr qint64 kCharactersPerStep = 8;
/// For each item of a new list or map. It also bounds the memory.
inline constexpr qint64 kStepsPerItem = 4;

/// The work that is left. Once it is exhausted, every result is meaningless.
struct Budget {
    qint64 steps = kMaxSessionSteps;

    bool spend(qint64 count) { return (steps -= count) >= 0; }
    bool isExhausted() const { return steps < 0; }
};

} // namespace qd::kube::cel
