namespace Hocon.Tests;

public sealed class SubstitutionTests
{
    [Theory]
    [InlineData("a = 1\nb = ${a}", "{a:1,b:1}")]
    [InlineData("b = ${a}\na = 1", "{b:1,a:1}")]
    [InlineData("a = x\nb = ${a}-${a} y", "{a:x,b:x-x y}")]
    [InlineData("a = { x = 1 }\nb = ${a} { y = 2 }", "{a:{x:1},b:{x:1,y:2}}")]
    [InlineData("a = [1]\nb = ${a} [2]", "{a:[1],b:[1,2]}")]
    [InlineData("a = { x = 1 }\nb = ${a}\nb.x = 2", "{a:{x:1},b:{x:2}}")]
    [InlineData("b.x = 2\nb = ${a}\na = { x = 1, y = 3 }", "{b:{x:1,y:3},a:{x:1,y:3}}")]
    [InlineData("a = ${?nothing}", "{}")]
    [InlineData("a = 1\na = ${?nothing}", "{a:1}")]
    [InlineData("a = [1, ${?nothing}, 2]", "{a:[1,2]}")]
    [InlineData("a = pre${?nothing}post", "{a:prepost}")]
    [InlineData("a = null\nb = x${a}", "{a:null,b:x}")]
    [InlineData("\"a.b\" = 1\nc = ${\"a.b\"}", "{a.b:1,c:1}")]
    public void Substitution_resolves_to_the_value_at_its_path(string text, string expected) =>
        Assert.Equal(expected, TestHocon.Parse(text).ToCompactString());

    [Theory]
    [InlineData("path = \"a\"\npath = ${path}\":b\"", "{path:a:b}")]
    [InlineData("path = [a]\npath = ${path} [b]", "{path:[a,b]}")]
    [InlineData("a = ${?a}foo", "{a:foo}")]
    [InlineData("bar : { foo : 42, baz : ${bar.foo} }", "{bar:{foo:42,baz:42}}")]
    [InlineData("bar : { foo : 42, baz : ${bar.foo} }\nbar : { foo : 43 }", "{bar:{foo:43,baz:43}}")]
    [InlineData("foo : { a : { c : 1 } }\nfoo : ${foo.a}\nfoo : { a : 2 }", "{foo:{a:2,c:1}}")]
    [InlineData("bar : { a : 1, b : ${foo.d} }\nfoo : { c : ${bar.a}, d : 4 }", "{bar:{a:1,b:4},foo:{c:1,d:4}}")]
    [InlineData("a = 1\na = ${a}0\na = ${a}0", "{a:100}")]
    [InlineData("a = [1]\na += 2\na = ${a} [3]\na += 4\na += ${?b}", "{a:[1,2,3,4]}")]
    [InlineData("a = [1]\na += ${a}", "{a:[1,[1]]}")]
    [InlineData("a += 1\na = [2]\na += 3", "{a:[2,3]}")]
    [InlineData("a { k { x = 1 } }\na = ${b}\na { k { y = 2 } }\nb { k = 5 }", "{a:{k:{y:2}},b:{k:5}}")]
    public void Self_referential_substitution_uses_the_previous_value(string text, string expected) =>
        Assert.Equal(expected, TestHocon.Parse(text).ToCompactString());

    [Fact]
    public void Overridden_substitution_is_not_resolved() =>
        Assert.Equal("{a:1}", TestHocon.Parse("a = ${nothing}\na = 1").ToCompactString());

    [Fact]
    public void Undefined_path_falls_back_to_an_environment_variable()
    {
        var tree = TestHocon.Parse(
            "home = ${HOME}\nport = ${?PORT}\nhost = local\nhost = ${?HOST}", name => name == "HOME" ? "/root" : null);
        Assert.Equal("{home:/root,host:local}", tree.ToCompactString());
    }

    [Fact]
    public void Configured_value_takes_precedence_over_an_environment_variable() =>
        Assert.Equal("{a:1,b:1}", TestHocon.Parse("a = 1\nb = ${a}", _ => "outside").ToCompactString());

    [Theory]
    [InlineData("a = ${b}\nb = ${a}")]
    [InlineData("a = ${a}")]
    [InlineData("a = { b = ${a} }")]
    [InlineData("a = ${b}\nb = ${c}\nc = ${a}")]
    [InlineData("bar : { a : ${foo} }\nfoo : { b : ${bar} }")]
    public void Rejects_a_substitution_cycle(string text) => TestHocon.AssertParseFails(text);

    [Fact]
    public void Unresolved_substitution_error_includes_the_position_and_a_suggestion()
    {
        var error = TestHocon.AssertParseFails("x = 1\na = 5${no.such}");
        Assert.StartsWith(
            "test.conf:2:6: cannot resolve ${no.such}: it is undefined in the configuration and the environment",
            error.Message,
            StringComparison.Ordinal);
        Assert.Contains("${?no.such}", error.Message, StringComparison.Ordinal);
    }
}
