using ClusterMonitor.Hosting.CommandLine;

namespace ClusterMonitor.Hosting.Tests.CommandLine;

[LinuxOnly]
public sealed class ShellQuotingTests
{
    [Fact]
    public Task Any_text_is_one_argument_in_sh() => AssertStaysTextAsync("sh");

    [FactRequires("bash")]
    public Task Any_text_is_one_argument_in_bash() => AssertStaysTextAsync("bash");

    [FactRequires("zsh")]
    public Task Any_text_is_one_argument_in_zsh() => AssertStaysTextAsync("zsh");

    [FactRequires("fish")]
    public Task Any_text_is_one_argument_in_fish() => AssertStaysTextAsync("fish");

    private static async Task AssertStaysTextAsync(string shell)
    {
        var values = ShellText.Generate(2_000);
        var script = string.Concat(values.Select(value => $"printf '%s\\000' {ShellQuoting.QuoteIfNeeded(value)}\n"));

        Assert.Equal(values, await ShellText.RunAsync(shell, script));
    }
}
