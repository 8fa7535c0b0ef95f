// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::grpc {

/// gRPC's status codes.
enum class Code : int {
    Ok,
    Cancelled,
    Unknown,
    InvalidArgument,
    DeadlineExceeded,
    NotFound,
    AlreadyExists,
    PermissionDenied,
    ResourceExhausted,
    FailedPrecondition,
    Aborted,
    OutOfRange,
    Unimplemented,
    Internal,
    Unavailable,
    DataLoss,
    Unauthenticated,
};

/// The Error::code of a gRPC status. Error::message is the server's message, unchanged.
inline const QString kStatusError = QStringLiteral("grpc.status");

inline Error statusError(Code status, const QString &message)
{
    return Error{
        kStatusError, message, {{QStringLiteral("status"), QString::number(int(status))}}, nullptr};
}

/// Code::Unknown for an error that is not a gRPC status.
inline Code statusOf(const Error &error)
{
    return error.code == kStatusError ? Code(error.detail.value(QStringLiteral("status")).toInt())
                                      : Code::Unknown;
}

} // namespace qd::grpc
