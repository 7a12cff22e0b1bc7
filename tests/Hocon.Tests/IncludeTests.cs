namespace Hocon.Tests;

public sealed class IncludeTests
{
    [Theory]
    [InlineData("include \"b\"")]
    [InlineData("include file(\"b\")")]
    [InlineData("include required(\"b\")")]
    [InlineData("include required( file(\"b\") )")]
    public void Include_inserts_the_file_contents_in_place(string include) =>
        Assert.Equal("{x:2,y:1,z:3}", TestHocon.ParseWithIncludes($"x = 1\ny = 1\n{include}\nz = 3", ("b", "x = 2")).ToCompactString());

    [Fact]
    public void Nested_include_scopes_keys_and_substitutions_to_the_parent_key() =>
        Assert.Equal(
            "{a:{x:1,y:1},top:t,b:{x:9}}",
            TestHocon.ParseWithIncludes("a { include \"b\" }\ntop = t\nb.x = 9", ("b", "x = 1\ny = ${x}")).ToCompactString());

    [Fact]
    public void Substitution_in_an_included_file_falls_back_to_the_root() =>
        Assert.Equal("{top:t,a:{y:t}}", TestHocon.ParseWithIncludes("top = t\na { include \"b\" }", ("b", "y = ${top}")).ToCompactString());

    [Fact]
    public void Missing_include_is_ignored_unless_required()
    {
        Assert.Equal("{x:1}", TestHocon.ParseWithIncludes("include \"gone\"\nx = 1").ToCompactString());
        var error = Assert.Throws<HoconException>(() => TestHocon.ParseWithIncludes("x = 1\ninclude required(\"gone\")"));
        Assert.Equal("main.conf:2:1: required include \"gone\" not found", error.Message);
    }

    [Fact]
    public void Include_cycle_error_lists_the_files_in_the_cycle()
    {
        var error = Assert.Throws<HoconException>(
            () => TestHocon.ParseWithIncludes("include \"b\"", ("b", "include \"c\""), ("c", "include \"b\"")));
        Assert.Equal("c:1:1: include cycle detected: main.conf -> b -> c -> b", error.Message);
    }

    [Fact]
    public void Throws_when_there_are_too_many_includes()
    {
        var files = Enumerable.Range(0, 50).Select(i => ($"f{i}", $"include \"f{i + 1}\"\ninclude \"f{i + 1}\"")).ToArray();
        var error = Assert.Throws<HoconException>(() => TestHocon.ParseWithIncludes("include \"f0\"", files));
        Assert.Contains("too many includes", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Error_in_an_included_file_reports_the_position_in_that_file()
    {
        var error = Assert.Throws<HoconException>(() => TestHocon.ParseWithIncludes("include \"b\"", ("b", "x = 1\ny = [")));
        Assert.Equal(new HoconOrigin("b", 2, 5), error.Origin);
    }

    [Fact]
    public void Rejects_an_include_when_no_resolver_is_provided() => TestHocon.AssertParseFails("include \"b\"");

    [Fact]
    public void Resolves_includes_relative_to_the_including_file()
    {
        using var directory = new TemporaryFolder();
        Directory.CreateDirectory(directory.File("sub"));
        File.WriteAllText(directory.File("main.conf"), "include \"sub/one\"");
        File.WriteAllText(directory.File("sub/one.conf"), "a = 1\ninclude \"two.conf\"");
        File.WriteAllText(directory.File("sub/two.conf"), "b = 2");
        Assert.Equal("{a:1,b:2}", HoconFile.Read(directory.File("main.conf"), _ => null).ToCompactString());
    }

    [Fact]
    public void Detects_a_self_include_through_an_equivalent_path()
    {
        using var directory = new TemporaryFolder();
        File.WriteAllText(directory.File("main.conf"), "include \"./../" + Path.GetFileName(directory.Path) + "/main.conf\"");
        Assert.Throws<HoconException>(() => HoconFile.Read(directory.File("main.conf"), _ => null));
    }
}
