// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedInWorkloads()
{
    return {};
}

} // namespace qd::kube::admission
