using Xunit.Abstractions;
using Xunit.Sdk;

namespace ClusterMonitor.TestKit;

/// <summary>
/// Adds the trait <c>Suite=Extended</c>, which <c>dotnet test</c> excludes unless a filter is specified. A test with requirements also gets
/// the trait <c>Stage</c>, which names the stage of <c>.ci/run</c> that provides them. The stage <c>slow</c> runs the remaining tests.
/// </summary>
public sealed class ExtendedSuiteDiscoverer : ITraitDiscoverer
{
    internal const string AssemblyName = "ClusterMonitor.TestKit";
    internal const string TypeName = $"{AssemblyName}.{nameof(ExtendedSuiteDiscoverer)}";

    private static readonly string[] PostgresRequirements = ["MONITOR_TEST_POSTGRES", "pg_ctlcluster"];
    private static readonly string[] TerminalRequirements = ["tmux", "script", "flock", "infocmp", "groff", "sh", "bash", "zsh", "fish"];

    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute)
    {
        yield return new("Suite", "Extended");
        if (traitAttribute.GetConstructorArguments().FirstOrDefault() is string requirements)
        {
            yield return new("Stage", GetStage(requirements.Split(' ')));
        }
    }

    private static string GetStage(string[] requirements)
    {
        if (requirements is ["chromium"])
        {
            return "browser";
        }

        if (requirements.All(TerminalRequirements.Contains))
        {
            return "terminal";
        }

        return requirements.Any(PostgresRequirements.Contains) ? "postgres" : "servers";
    }
}
