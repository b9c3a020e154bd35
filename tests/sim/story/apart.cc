#include "sim/story/apart.h"

#include <cstdio>
#include <memory>
#include <new>

#include <fmt/format.h>
#include <sys/mman.h>

#include "base/check.h"
#include "base/clock.h"
#include "scenario/violation.h"
#include "sim/story/recorder.h"
#include "sim/workers.h"
#include "simulated/mutants.h"

namespace kvbus::sim {
namespace {

// A file in memory that takes a result to the parent: the byte of its code, and then its text.
class ResultFile {
  public:
    ResultFile() : file_(fdopen(memfd_create("result", MFD_CLOEXEC), "w+"), std::fclose) {
        KV_CHECK(file_ != nullptr, "no file in memory");
    }

    void write(const Result<std::string>& result) const {
        std::fputc(static_cast<int>(result.ok() ? Code::ok : result.error().code), file_.get());
        const std::string& text = result.ok() ? *result : result.error().message;
        KV_CHECK(std::fwrite(text.data(), 1, text.size(), file_.get()) == text.size());
    }

    [[nodiscard]] Result<std::string> read() const {
        std::fseek(file_.get(), 0, SEEK_END);
        std::string text(static_cast<std::size_t>(std::ftell(file_.get())) - 1, '\0');
        std::rewind(file_.get());
        const auto code = static_cast<Code>(std::fgetc(file_.get()));
        KV_CHECK(std::fread(text.data(), 1, text.size(), file_.get()) == text.size());
        if (code == Code::ok) return text;
        return Error{code, std::move(text)};
    }

  private:
    std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_;
};

Error too_much_memory() {
    return {Code::too_large, "the run takes too much memory; make it shorter, or its load smaller"};
}

// A number that the parent still reads after the end of the child.
std::shared_ptr<std::uint64_t> shared_count() {
    void* memory =
        mmap(nullptr, sizeof(std::uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    KV_CHECK(memory != MAP_FAILED, "no shared memory");
    return {static_cast<std::uint64_t*>(memory), [](std::uint64_t* count) { munmap(count, sizeof *count); }};
}

}  // namespace

Result<std::string> work_apart(Mutant mutant, Duration at_most,
                               const std::function<Result<std::string>()>& work) {
    const ResultFile file;
    Workers workers;
    workers.start([&] {
        simulated::set_mutant(mutant);
        try {
            file.write(work());
        } catch (const std::bad_alloc&) {
            file.write(too_much_memory());
        }
    });
    const Instant end = monotonic_now() + at_most;
    bool is_orderly = false;
    while (workers.any_runs()) {
        const Duration left = end - monotonic_now();
        if (left <= Duration{})
            return Error{Code::timeout,
                         fmt::format("the run has no end after {} s", to_milliseconds(at_most) / 1000)};
        workers.wait(left, [&](std::size_t /*worker*/, bool orderly) { is_orderly = orderly; });
    }
    if (is_orderly) return file.read();
    const std::string last_words = text_of_abort(workers.printed(0));
    return last_words.ends_with("out of memory") ? too_much_memory() : Error{Code::internal, last_words};
}

// The same plan takes the same steps, so a second run can stop right before the step that aborts.
Result<std::string> record_apart(const Plan& plan, Mutant mutant,
                                 const std::function<std::string(recording::Recording)>& show,
                                 Duration at_most) {
    const auto steps = shared_count();
    auto whole = work_apart(mutant, at_most, [&] { return show(record(plan, [&] { ++*steps; })); });
    if (whole.ok() || whole.error().code != Code::internal) return whole;
    return work_apart(mutant, at_most, [&] {
        return show(record(plan, [&] {
            if (--*steps == 0) throw scenario::Violation(whole.error().message);
        }));
    });
}

}  // namespace kvbus::sim
