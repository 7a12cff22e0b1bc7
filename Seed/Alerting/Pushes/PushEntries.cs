using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Alerting.Pushes;

internal enum PushRegistrationState
{
    Active,
    Paused,
    Removed,
}

/// <summary>The URL of a push check. It is written by the seed that sends notifications.</summary>
/// <param name="ConfiguredToken">The last <c>token</c> setting. It differs from <paramref name="Token"/> after a replacement.</param>
/// <param name="SinceMs">The time at which the check was added or resumed.</param>
internal sealed record PushRegistration(string Token, string ConfiguredToken, PushRegistrationState State, long SinceMs)
{
    /// <summary>Gets the time at which the check was added, or null if it has not been resumed since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? AddedMs { get; init; }

    public static string GenerateToken() => Secrets.Generate();
}

/// <summary>The latest start or result of a job. It is written by the seed that received it.</summary>
/// <param name="Failures">The number of consecutive failures up to this report, or 0 for a success.</param>
/// <param name="DurationMs">The duration of the run, or 0 if it is unknown.</param>
/// <param name="LastSuccessMs">For a failure, the time of the last success, or 0 if there was none.</param>
/// <param name="PreviousResultMs">For a start, the time of the last result that the receiving seed knew, or 0 if there was none.</param>
internal sealed record PushReport(
    long TimeMs, int Failures = 0, string Message = "", long DurationMs = 0, long LastSuccessMs = 0, long PreviousResultMs = 0)
{
    /// <summary>Gets the ID that pairs a start with its result, if the job sent one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Guid? RunId { get; init; }
}

/// <summary>A period in which no seed could accept pushes.</summary>
internal sealed record SeedOutage(long FromMs, long ToMs);

/// <summary>
/// Keeps the state of push checks in the configuration store, which shares it between seeds with or without a shared database. Each writer
/// has its own kind of entry, because the last write of an entry wins.
/// </summary>
internal static class PushEntries
{
    public const string Registrations = ConfigEntry.PushKindPrefix + "urls";
    public const string Starts = ConfigEntry.PushKindPrefix + "starts";
    public const string Results = ConfigEntry.PushKindPrefix + "results";
    public const string Outages = ConfigEntry.PushKindPrefix + "outages";

    /// <summary>The latest failure of each check. Unlike the result, it is not replaced by a success.</summary>
    public const string Failures = ConfigEntry.PushKindPrefix + "failures";

    /// <summary>The latest failure of each check that the leader has passed on to the alert rules.</summary>
    public const string HandledFailures = ConfigEntry.PushKindPrefix + "handled-failures";

    private static readonly ConditionalWeakTable<ConfigEntry, object?> Parsed = [];
    private static readonly ConditionalWeakTable<ImmutableSortedDictionary<string, ConfigEntry>, ILookup<string, string>> NamesByToken = [];

    public static ConfigChange CreateChange<T>(string kind, string name, T value, long expiresMs = 0) =>
        new(kind, name, JsonSerializer.Serialize(value, typeof(T), PushJsonContext.Default), expiresMs);

    public static T? Find<T>(this ConfigSnapshot snapshot, string kind, string name)
        where T : class => snapshot.Find(kind, name) is { } entry ? Read<T>(entry) : null;

    public static bool IsHandled(this ConfigSnapshot snapshot, string name, PushReport failure) =>
        snapshot.Find<PushReport>(HandledFailures, name)?.TimeMs == failure.TimeMs;

    /// <summary>Returns the names of the checks whose URL has this token.</summary>
    /// <remarks>Tokens are compared only if their randomized hash codes are equal, so the response time reveals nothing.</remarks>
    public static IEnumerable<string> FindChecks(ConfigSnapshot snapshot, string token) =>
        NamesByToken.GetValue(snapshot.GetAll(Registrations), static entries => entries
            .Select(entry => (Name: entry.Key, Value: Read<PushRegistration>(entry.Value)))
            .Where(entry => entry.Value is { State: not PushRegistrationState.Removed })
            .ToLookup(entry => entry.Value!.Token, entry => entry.Name, StringComparer.Ordinal))[token];

    /// <summary>Returns null if the entry is corrupt. It is then replaced like a missing one.</summary>
    public static T? Read<T>(ConfigEntry entry)
        where T : class => (T?)Parsed.GetValue(entry, static entry =>
        {
            try
            {
                return JsonSerializer.Deserialize(entry.Body!, typeof(T), PushJsonContext.Default);
            }
            catch (JsonException)
            {
                return null;
            }
        });
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(PushRegistration))]
[JsonSerializable(typeof(PushReport))]
[JsonSerializable(typeof(SeedOutage))]
internal sealed partial class PushJsonContext : JsonSerializerContext;
