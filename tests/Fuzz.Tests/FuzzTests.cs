namespace ClusterMonitor.Fuzz.Tests;

/// <summary>
/// Verifies that untrusted input is either parsed or rejected with the parser's expected exception, within an allocation limit. The
/// Fixtures directory contains regression inputs and examples of rejected input. For a longer run, use <c>dotnet run -c Release --project
/// tests/Fuzz.Tests -- --count 1000000</c>.
/// </summary>
public sealed class FuzzTests
{
    public static TheoryData<string> TargetNames => [.. FuzzTargets.All.Select(r => r.Name)];

    [Theory]
    [MemberData(nameof(TargetNames))]
    [LinuxOnly]
    public void Fuzzed_input_is_parsed_or_rejected_with_an_expected_exception(string name)
    {
        var corpus = FuzzRunner.LoadCorpus(Path.Combine(AppContext.BaseDirectory, "Fixtures", name)).ToList();
        Assert.NotEmpty(corpus);
        new Fuzzer(FuzzTargets.All.Single(r => r.Name == name), seed: 4053).Run(corpus, 15_000);
    }

    [Fact]
    public void Unexpected_exception_is_reported_with_the_input_that_caused_it()
    {
        var target = new FakeFuzzTarget(bytes => ArgumentOutOfRangeException.ThrowIfEqual(bytes is [0xFF, _, _, _, ..], true));
        var exception = Assert.Throws<FuzzFailureException>(() => new Fuzzer(target, seed: 1).Run([], 1_000));
        Assert.Contains($"input: {Convert.ToHexString(exception.Input)}", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Excessive_allocation_is_reported_as_a_failure()
    {
        var target = new FakeFuzzTarget(_ => GC.KeepAlive(new byte[8 << 20]));
        var exception = Assert.Throws<FuzzFailureException>(() => new Fuzzer(target, seed: 1).Run([], 1));
        Assert.Contains("bytes of memory", exception.Message, StringComparison.Ordinal);
    }

    private sealed class FakeFuzzTarget(Action<byte[]> read) : IFuzzTarget
    {
        public string Name => "fake";

        public IEnumerable<byte[]> GetValidInputs() => [[1, 2, 3]];

        public void Read(byte[] bytes) => read(bytes);

        public bool IsExpectedException(Exception e) => false;
    }
}
