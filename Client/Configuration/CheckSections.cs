namespace ClusterMonitor.Client.Configuration;

/// <summary>Groups the advanced settings of a check under the headings that the forms show.</summary>
internal static class CheckSections
{
    /// <summary>The section without keys receives all settings that are not listed.</summary>
    private static readonly (string Title, string[] Keys)[] Sections =
    [
        ("Expected response",
        [
            "status", "text", "not-text", "regex", "not-regex", "json", "response-headers", "min-size", "max-size", "expect", "values",
            "match",
        ]),
        ("Request", []),
        ("TLS", ["name", "min-days-valid", "tls-skip-verify", "tls-insecure", "tls-ca", "tls-cert", "tls-key"]),
        ("Failure detection", ["timeout", "slower-than", "locations", "quorum", "retries", "runs-on", "invert"]),
        ("Organization", ["title", "description", "group", "labels"]),
    ];

    /// <summary>Returns the basic settings, followed by the advanced settings in the order of their sections.</summary>
    public static IEnumerable<FieldDefinition> Arrange(IEnumerable<FieldDefinition> fields) => fields
        .Select(field => field.IsAdvanced ? field with { Section = GetTitle(field.RootKey) } : field)
        .OrderBy(field => Array.FindIndex(Sections, section => section.Title == field.Section));

    private static string GetTitle(string key) =>
        Sections.FirstOrDefault(section => section.Keys.Contains(key), Sections.Single(section => section.Keys.Length == 0)).Title;
}
