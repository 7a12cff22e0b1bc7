using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>Reads the configuration block of a receiver or output. Strings must be single lines.</summary>
/// <param name="path">The configuration path of the block. Defaults to the path of the named receiver.</param>
internal sealed class ReceiverConfigReader(string name, HoconObject block, string? path = null)
    : ConfigBlock(block, path ?? $"receivers.{name}")
{
    private readonly SortedSet<string> _secretFiles = new(StringComparer.Ordinal);

    public string Name => name;

    /// <summary>
    /// Whether the block comes from the configuration store. Blocks in files must use secret references. Stored blocks contain secrets
    /// inline and must not reference files or environment variables, because the author may not have access to the seed host.
    /// </summary>
    public bool IsStored { get; init; }

    public ImmutableArray<string> SecretFiles => [.. _secretFiles];

    /// <param name="validate">Returns an error fragment such as "must be ...", or null if the value is valid.</param>
    public string GetValidatedString(string key, Func<string, string?> validate) =>
        GetString(key) is var text && validate(text) is { } error ? throw CreateError(key, $"has invalid value \"{text}\": {error}") : text;

    /// <summary>Reads a string or a non-empty list of strings, validates each item and removes duplicates.</summary>
    public ImmutableArray<string> GetValidatedStrings(string key, Func<string, string?> validate)
    {
        foreach (var item in GetScalars(key))
        {
            if (validate(ReadString(key, item)) is { } error)
            {
                throw CreateError(key, item, $"has invalid value \"{item.Text}\": {error}");
            }
        }

        return [.. GetRequiredStrings(key).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Reads a string or a non-empty list of strings.</summary>
    public ImmutableArray<string> GetRequiredStrings(string key)
    {
        if (!Contains(key))
        {
            throw CreateMissingKeyError(key);
        }

        if (GetStrings(key) is { IsEmpty: false } texts)
        {
            return texts;
        }

        throw CreateInvalidValueError(key, "a non-empty list");
    }

    public Secret GetSecret(string key) =>
        GetOptionalSecret(key) ?? throw CreateMissingKeyError(key, IsStored ? "set" : Secret.FormatHint);

    /// <summary>
    /// Reads a secret, or returns null if the key is absent. A literal secret in a file is rejected without being echoed in the error.
    /// </summary>
    public Secret? GetOptionalSecret(string key) => GetOptionalString(key) is not { } text ? null
        : IsStored ? Secret.FromValue($"the stored {key}", RejectReference(key, text))
        : ParseSecretReference(text) ?? throw CreateError(key, $"must be {Secret.FormatHint}");

    /// <summary>
    /// Reads text that can have several lines and may or may not contain a secret. A file can give either the text or a secret reference.
    /// </summary>
    /// <param name="validate">Returns an error fragment for literal text, or null if the text is valid.</param>
    public Secret? GetOptionalText(string key, Func<string, string?> validate)
    {
        if (!Contains(key))
        {
            return null;
        }

        return !IsBlock(key) && GetScalars(key).ToList() is [{ Text.Length: > 0 } text]
            ? ReadTextOrReference(key, text.Text, validate)
            : throw CreateError(key, "must be a non-empty string; put it in quotes");
    }

    /// <summary>Reads additional HTTP request headers. A file can give each value as either text or a secret reference.</summary>
    public ImmutableArray<(string Name, Secret Value)> GetHeaders(string key)
    {
        using var request = new HttpRequestMessage();
        return
        [
            .. GetPairs(key).Select(header => request.Headers.TryAddWithoutValidation(header.Key, "")
                && header.Key.ToLowerInvariant() is not ("host" or "transfer-encoding" or "connection")
                ? (header.Key, ReadTextOrReference(key, header.Value, _ => null))
                : throw CreateError(key, $"cannot set the header \"{header.Key}\"; remove it")),
        ];
    }

    /// <summary>Reads a URL. Because URLs often contain secrets, <c>env:</c> and <c>file:</c> references are also accepted.</summary>
    public EndpointUrl GetUrl(string key, string? defaultValue = null)
    {
        var text = GetOptionalString(key) ?? defaultValue ?? throw CreateMissingKeyError(key);
        if (IsStored)
        {
            var url = EndpointUrl.TryParse(RejectReference(key, text)) ?? throw CreateError(key, $"must be {EndpointUrl.FormatHint}");
            return url.PathAndQuery == "/"
                ? new EndpointUrl(url, null)
                : new EndpointUrl(null, Secret.FromValue(url.GetLeftPart(UriPartial.Authority), text));
        }

        if (ParseSecretReference(text) is { } secret)
        {
            return new EndpointUrl(null, secret);
        }

        if (EndpointUrl.TryParse(text) is { } uri)
        {
            return new EndpointUrl(uri, null);
        }

        throw CreateError(
            key, $"has invalid value \"{RedactPath(text)}\": must be {EndpointUrl.FormatHint}; "
                + $"use env:NAME or file:/PATH if the URL contains a secret");
    }

    public string? GetOptionalPath(string key)
    {
        if (GetOptionalString(key) is not { } path)
        {
            return null;
        }

        if (IsStored)
        {
            throw CreateError(key, "refers to a file on the seed host and is only allowed in config files");
        }

        if (Path.IsPathFullyQualified(path))
        {
            return path;
        }

        throw CreateInvalidValueError(key, "an absolute path");
    }

    public TlsTrustOptions ReadTlsTrust() => new(GetOptionalPath("tls-ca"));

    protected override string ReadString(string key, HoconValue value) =>
        value is HoconScalar { IsNull: false, Text.Length: > 0 } scalar && !scalar.Text.Any(char.IsControl)
            ? scalar.Text
            : throw CreateError(key, value, $"must be a non-empty single-line string; got {DescribeInvalidString(value)}");

    /// <summary>Describes an invalid string without including its value, which can be a secret.</summary>
    private static string DescribeInvalidString(HoconValue value) => value switch
    {
        HoconScalar { Text: "" } => "an empty string",
        HoconScalar { IsNull: false } => $"a string with a line break or another control character; {HoconFile.BackslashHint}",
        _ => value.Kind,
    };

    /// <summary>Removes the path and query string from a URL. Even an invalid URL may contain a token.</summary>
    private static string RedactPath(string url)
    {
        url = HiddenLogin.In(url);
        var start = url.IndexOfAny(['/', '?'], url.IndexOf("//", StringComparison.Ordinal) is >= 0 and var slashes ? slashes + 2 : 0);
        return start < 0 ? url : url[..(start + 1)] + "…";
    }

    private Secret ReadTextOrReference(string key, string text, Func<string, string?> validate) =>
        (IsStored ? null : ParseSecretReference(text))
        ?? (validate(text) is { } error
            ? throw CreateError(key, error)
            : Secret.FromValue($"the {key} setting", IsStored ? RejectReference(key, text) : text));

    private string RejectReference(string key, string text) => Secret.HasReferencePrefix(text)
        ? throw CreateError(key, "must be a literal value; \"env:\" and \"file:\" references are only allowed in config files")
        : text;

    private Secret? ParseSecretReference(string text)
    {
        var secret = Secret.TryParse(text);
        if (secret?.FilePath is { } file)
        {
            _secretFiles.Add(file);
        }

        return secret;
    }
}

/// <summary>A URL, given either literally or as a secret reference.</summary>
internal sealed record EndpointUrl(Uri? PlainUrl, Secret? SecretUrl)
{
    public const string FormatHint = "an http:// or https:// URL without credentials, such as https://example.org/hook";

    /// <summary>The minimum length at which a path or query segment of a literal URL is treated as a secret.</summary>
    private const int MinSecretLength = 16;

    /// <summary>The scheme and host of a literal URL, or the reference for a secret URL. Safe to display.</summary>
    public string DisplayText => SecretUrl?.Reference ?? PlainUrl!.GetLeftPart(UriPartial.Authority);

    /// <summary>Parses an absolute HTTP or HTTPS URL without user info. Returns null if the URL is invalid.</summary>
    public static Uri? TryParse(string text) =>
        HostNames.TryParseUrl(text, out var uri) && uri.UserInfo.Length == 0 ? uri : null;

    /// <exception cref="SecretException">The secret is missing or is not a valid URL.</exception>
    public Uri Resolve(SecretRedactor redactor)
    {
        var uri = PlainUrl
            ?? TryParse(redactor.Resolve(SecretUrl!))
            ?? throw new SecretException($"{SecretUrl!.Reference} must contain {FormatHint}");

        // Servers may echo the secret segment in error messages and redirects.
        var parts = uri.PathAndQuery.Split('/', '?', '&').SelectMany(part => new[] { part, part.Split('=', 2)[^1] });
        foreach (var part in parts.Where(p => p.Length >= (SecretUrl is null ? MinSecretLength : 4)))
        {
            redactor.Register(part);
            redactor.Register(Uri.UnescapeDataString(part));
        }

        return uri;
    }

    /// <summary>Resolves the base URL and appends a path.</summary>
    /// <param name="path">The relative path, without a leading slash.</param>
    public Uri Resolve(SecretRedactor redactor, string path) =>
        new($"{Resolve(redactor).GetLeftPart(UriPartial.Path).TrimEnd('/')}/{path}");
}
