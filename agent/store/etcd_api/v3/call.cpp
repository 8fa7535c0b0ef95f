// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/call.h"

#include "agent/store/v3/client.h"

#include <array>

namespace qd::etcd::v3 {

using grpc::Code;

tl::unexpected<Error> etcdFailure(Code status, const char *text)
{
    return fail(grpc::statusError(status, QStringLiteral("etcdserver: ") + QLatin1String(text)));
}

Error toStatus(const Error &error)
{
    static constexpr std::array<std::pair<const char *, Code>, 7> kByText{
        {{"has been compacted", Code::OutOfRange},
         {"is a future revision", Code::OutOfRange},
         {"too large lease TTL", Code::OutOfRange},
         {"lease not found", Code::NotFound},
         {"lease already exists", Code::FailedPrecondition},
         {"database space exceeded", Code::ResourceExhausted},
         {"too many requests", Code::ResourceExhausted}}};
    if (error.code == grpc::kStatusError)
        return error;
    // The leader's refusal of a proposal has the code `limit` and etcd's form of message.
    if (error.code == kv::kEtcdError ||
        (error.code == code::limit && error.message.startsWith(u"etcdserver: "))) {
        for (const auto &[ending, status] : kByText) {
            if (error.message.endsWith(QLatin1String(ending)))
                return grpc::statusError(status, error.message);
        }
        return grpc::statusError(Code::InvalidArgument, error.message);
    }
    if (error.code == code::noLeader)
        return etcdFailure(Code::Unavailable, "no leader").value();
    if (error.code == code::deadline || error.code == code::unknownOutcome)
        return etcdFailure(Code::Unavailable, "request timed out").value();
    if (error.code == code::noSpace)
        return etcdFailure(Code::ResourceExhausted, "mvcc: database space exceeded").value();
    if (error.code == code::limit)
        return etcdFailure(Code::ResourceExhausted, "too many requests").value();
    return grpc::statusError(
        error.code == code::unsupported ? Code::FailedPrecondition : Code::Unknown, error.text());
}

int httpStatus(Code status)
{
    static constexpr std::array kByCode{200, 408, 500, 400, 504, 404, 409, 403, 429,
                                        412, 409, 400, 501, 500, 503, 500, 401};
    return kByCode.at(size_t(status));
}

void Call::finish(const Error &error) const
{
    const Error status = toStatus(error);
    transport->finish(grpc::statusOf(status), status.message);
}

} // namespace qd::etcd::v3
