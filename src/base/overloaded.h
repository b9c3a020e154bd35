// One visitor of several lambdas, for std::visit.
#pragma once

namespace kvbus {

template <class... F>
struct Overloaded : F... {
    using F::operator()...;
};
template <class... F>
Overloaded(F...) -> Overloaded<F...>;  // clang before 17 does not deduce it

}  // namespace kvbus
