// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

namespace qd::kube {

enum class PatchType { Json, Merge, Strategic, Apply };

inline QByteArray contentTypeOf(PatchType type)
{
    switch (type) {
    case PatchType::Json:
        return "application/json-patch+json";
    case PatchType::Merge:
        return "application/merge-patch+json";
    case PatchType::Strategic:
        return "application/strategic-merge-patch+json";
    case PatchType::Apply:
        break;
    }
    return "application/apply-patch+yaml";
}

} // namespace qd::kube
