// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

// GCC announces a sanitizer with a macro, and Clang only through __has_feature.
#ifdef __has_feature
#define QD_HAS_FEATURE(name) __has_feature(name)
#else
#define QD_HAS_FEATURE(name) 0
#endif

#if defined(__SANITIZE_ADDRESS__) || QD_HAS_FEATURE(address_sanitizer)
#define QD_ADDRESS_SANITIZER
#endif
#if defined(__SANITIZE_THREAD__) || QD_HAS_FEATURE(thread_sanitizer)
#define QD_THREAD_SANITIZER
#endif
