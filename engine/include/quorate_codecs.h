/* C ABI over the crates sha1dc and zlib-rs, with which the indexer of packs hashes and inflates.
 *
 * A handle is used by one thread at a time, any thread. No pointer is kept after a call, and a
 * pointer may be null if its size is 0.
 */
#ifndef QUORATE_CODECS_H
#define QUORATE_CODECS_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* SHA-1 that detects the same collision attacks as Git. */
typedef struct qc_sha1 qc_sha1;

qc_sha1* qc_sha1_new(void);
void qc_sha1_free(qc_sha1* hasher);
void qc_sha1_update(qc_sha1* hasher, const char* bytes, size_t size);
/* Writes the 20 bytes of the digest. Returns false, and writes nothing, after an attack. */
bool qc_sha1_finish(qc_sha1* hasher, char* digest);

/* Inflates zlib streams, and refuses the same ones as zlib. */
typedef struct qc_inflater qc_inflater;

typedef struct qc_inflated {
  size_t consumed;
  size_t written;
  bool has_ended;
  bool is_invalid;
} qc_inflated;

qc_inflater* qc_inflater_new(void);
void qc_inflater_free(qc_inflater* inflater);
/* Begins another stream. */
void qc_inflater_reset(qc_inflater* inflater);
/* Works until the input is used up, the output is full, or the stream ends or is invalid. */
qc_inflated qc_inflate(qc_inflater* inflater, const char* input, size_t input_size, char* output,
                       size_t output_size);

#ifdef __cplusplus
}
#endif

#endif
