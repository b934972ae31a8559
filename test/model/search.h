// What the verifier that Spin generates from search.pml calls. Both are C, so a state is a row of numbers here.
#pragma once

#define MODEL_STATE_WORDS 62
#define MODEL_STEPS_MAX 128

#ifdef __cplusplus
extern "C" {
#endif
#ifndef PROMELA
void modelBegin(int* state);
int modelAllows(const int* state, int step);
int modelTake(int* state, int step);  // 0: a promise is broken
#endif
#ifdef __cplusplus
}
#endif
