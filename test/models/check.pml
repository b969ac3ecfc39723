// What all models share. README.md explains the declarations from which tools/model numbers the names.

// Sets of names. They are no part of the state, so one compiled checker serves all runs of a case.
hidden int switched_off, unchecked, violated, witnessed;

#define BIT(i)       (1 << (i))
#define HAS(set, i)  (((set) & BIT(i)) != 0)
#define MIN(a, b)    ((a) < (b) -> (a) : (b))
#define MAX(a, b)    ((a) > (b) -> (a) : (b))

#define WHEN(condition, effect)     if :: condition -> effect :: else fi

#define ON(safeguard)               (!HAS(switched_off, safeguard))
#define DEMANDS(safeguard, test)    (!ON(safeguard) || (test))
#define CHECK(property, holds)      violated = violated | (!(holds) << property) & ~unchecked; assert(violated == 0)
#define WITNESS(name, happens)      witnessed = witnessed | ((happens) != 0) << name

// Scratch variables. None carries a value from one step to the next.
hidden byte i, j;

c_code {
  extern int switched_off, unchecked, violated, witnessed;
  __attribute__((destructor)) static void report(void) {
    printf("violated=%d witnessed=%d\n", violated, witnessed);
  }
}

// The first step of each model.
inline read_switches() {
  c_code { switched_off = atoi(getenv("SWITCHED_OFF")); unchecked = atoi(getenv("UNCHECKED")); }
}
