// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::kube {

/// On a claim: a digest of the local files that it has received. Without it, `compose up` compares.
inline constexpr const char *kUploadedMark = "quarterdeck/uploaded";

} // namespace qd::kube
