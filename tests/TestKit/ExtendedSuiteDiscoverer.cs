using Xunit.Abstractions;
using Xunit.Sdk;

namespace ClusterMonitor.TestKit;

/// <summary>
/// Adds the trait <c>Suite=Extended</c>, which <c>dotnet test</c> excludes unless a filter is specified. A test that requires only Chromium
/// also gets <c>Stage=Browser</c>.
/// </summary>
public sealed class ExtendedSuiteDiscoverer : ITraitDiscoverer
{
    internal const string AssemblyName = "ClusterMonitor.TestKit";
    internal const string TypeName = $"{AssemblyName}.{nameof(ExtendedSuiteDiscoverer)}";

    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute)
    {
        yield return new("Suite", "Extended");
        if (traitAttribute.GetConstructorArguments().FirstOrDefault() is "chromium")
        {
            yield return new("Stage", "Browser");
        }
    }
}
