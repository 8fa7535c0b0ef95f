// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/event_loop.h"

#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/rand.h>

/// Keys and certificates follow from the seed, because their digests decide the order of writes.
namespace qd::opsim {
namespace {

int seededBytes(unsigned char *bytes, int count)
{
    std::generate_n(bytes, count, [] { return between(0, 255); });
    return 1;
}

const RAND_METHOD kSeededMethod{.bytes = seededBytes, .status = [] { return 1; }};
const int kUsesSeededMethod = RAND_set_rand_method(&kSeededMethod);

} // namespace
} // namespace qd::opsim
