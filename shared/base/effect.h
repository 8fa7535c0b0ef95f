// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

/// Marks the definition of a function that acts outside the process. The operations' simulator
/// (tests/simulation/operations) links its own definition in its place.
#define QD_EFFECT [[gnu::weak]]
