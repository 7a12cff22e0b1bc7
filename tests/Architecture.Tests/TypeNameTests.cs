using System.Text.RegularExpressions;

namespace ClusterMonitor.Architecture.Tests;

/// <summary>Verifies that top-level type names are unique across the product. The glossary is in CONTRIBUTING.md.</summary>
public sealed class TypeNameTests
{
    // Nested types are excluded because their names are qualified by the containing type.
    private static readonly Regex TypeDeclarationPattern = new(
        @"^(message|enum|((public|internal|file|static|abstract|closed|sealed|readonly|ref|partial|unsafe) )+"
            + @"(class|record struct|record|struct|enum|interface)) (?<name>\w+)",
        RegexOptions.Multiline);
    private static readonly Regex NamespacePattern = new(@"^(namespace |option csharp_namespace = "")(?<name>[\w.]+)", RegexOptions.Multiline);

    private static readonly string[] ProductDirectories = ["Client/", "Hosting/", "Messages/", "NodeAgent/", "Seed/", "Tui/", "hocon/"];

    [Fact]
    public void Top_level_type_names_are_unique_across_the_product() => Violations.AssertNone(
        from file in Repository.Files
        where ProductDirectories.Any(p => file.StartsWith(p, StringComparison.Ordinal))
            && (file.EndsWith(".cs", StringComparison.Ordinal) || file.EndsWith(".proto", StringComparison.Ordinal))
        let text = Repository.Read(file)
        let typeNamespace = NamespacePattern.Match(text).Groups["name"].Value
        from name in TypeDeclarationPattern.Matches(text).Select(m => m.Groups["name"].Value)
        group file by (name, typeNamespace) into parts // merges partial types
        group parts by parts.Key.name into types
        where types.Count() > 1
        select $"{types.Key} is declared in {string.Join(" and in ", types.Select(parts => parts.First()))}");
}
